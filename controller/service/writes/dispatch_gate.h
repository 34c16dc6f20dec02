// Lets jobs start only on hosts whose workers have joined this primary. Any other host may have died
// with the previous primary, and would lose a job that it has never received.
//
// The scheduler does not know who has joined. Its decisions therefore wait while workers are still
// looking for a new primary, which keeps their order. After that they are refused as stale, until
// the host joins or becomes unreachable. Thread: the consensus thread.
#ifndef XCE_CONTROLLER_SERVICE_WRITES_DISPATCH_GATE_H_
#define XCE_CONTROLLER_SERVICE_WRITES_DISPATCH_GATE_H_

#include <cstdint>
#include <vector>

#include "controller/service/monitors/host_monitor.h"
#include "controller/service/request.h"
#include "controller/state/state.h"

namespace xce::service {

class DispatchGate {
 public:
  DispatchGate(const state::State* state, const HostMonitor* hosts)
      : state_(state), hosts_(hosts) {}

  // This node has become the primary. Workers spread their joins over `spread_ms`.
  void restart(uint64_t now_ms, uint32_t spread_ms);
  // False: the gate has taken the write. Otherwise it may have voided some of its decisions.
  bool pass(Request* write, uint64_t now_ms);
  // The writes that need to wait no longer. Serve them again.
  std::vector<Request> take_due(uint64_t now_ms);
  std::vector<Request> take_all();
  bool idle() const { return waiting_.empty(); }

 private:
  bool needs_absent_host(const Dispatch& item) const;
  bool must_wait(const Request& write, uint64_t now_ms) const;

  const state::State* const state_;
  const HostMonitor* const hosts_;
  uint64_t search_end_ms_ = 0;
  std::vector<Request> waiting_;
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_WRITES_DISPATCH_GATE_H_
