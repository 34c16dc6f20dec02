// Keeps controllers that have started with outdated data from stopping the hosts of pools. Such
// data lacks hosts, or shows busy ones as idle. Their workers connect, but do not join
// (docs/internals/restores.md). Thread: the consensus thread.
#ifndef XCE_CONTROLLER_SERVICE_WRITES_STOP_GUARD_H_
#define XCE_CONTROLLER_SERVICE_WRITES_STOP_GUARD_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "controller/push/hub.h"
#include "controller/service/admin/alarms.h"
#include "controller/service/monitors/host_monitor.h"
#include "controller/service/request.h"

namespace xce::service {

class StopGuard {
 public:
  StopGuard(const HostMonitor* hosts, const push::Hub* hub, Alarms* alarms)
      : hosts_(hosts), hub_(hub), alarms_(alarms) {}

  // A worker that has not joined has sent a hello to this primary.
  void on_hello(const Identity& worker, uint64_t now_ms);
  // `keeps_out`: the join only says that its worker knows another cluster or a newer state.
  void on_join(const Identity& worker, bool keeps_out, uint64_t now_ms);
  // Forgets silent workers, and raises an alarm for those that never try to join.
  void tick(uint64_t now_ms);

  // Why the primary must not log this write yet; empty: it may. The scheduler repeats a refused
  // write, and plans nothing else meanwhile.
  CodedText refusal(const Request& write, uint64_t now_ms) const;

 private:
  using WorkerKey = std::pair<std::string, std::string>;  // the host, and its instance's key
  struct Outsider {
    uint64_t first_ms = 0, last_ms = 0;  // of its requests
    bool has_alarm = false;              // from here, or from the refusal of its join
  };

  const HostMonitor* const hosts_;
  const push::Hub* const hub_;
  Alarms* const alarms_;
  std::map<WorkerKey, Outsider> outsiders_;
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_WRITES_STOP_GUARD_H_
