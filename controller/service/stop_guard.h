// Keeps controllers that have started with outdated data from stopping the hosts of pools. Such
// data lacks hosts, or shows busy ones as idle. A worker that has seen a newer state says so when it
// tries to join (docs/internals/restores.md). Thread: the consensus thread.
#ifndef XCE_CONTROLLER_SERVICE_STOP_GUARD_H_
#define XCE_CONTROLLER_SERVICE_STOP_GUARD_H_

#include <cstdint>
#include <map>
#include <string>

#include "controller/service/host_monitor.h"
#include "controller/service/request.h"

namespace xce::service {

class StopGuard {
 public:
  explicit StopGuard(const HostMonitor* hosts) : hosts_(hosts) {}

  // This join was refused because its worker has seen a newer state.
  void on_newer_worker(const Request& join);
  // The connection has closed, or its worker has joined.
  void forget(ConnId conn) { newer_.erase(conn); }

  // Why the primary must not log this write yet; empty: it may. The scheduler repeats a refused
  // write, and plans nothing else meanwhile.
  CodedText refusal(const Request& write, uint64_t now_ms) const;

 private:
  struct Worker {
    std::string host, instance_key;
  };

  const HostMonitor* const hosts_;
  std::map<ConnId, Worker> newer_;
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_STOP_GUARD_H_
