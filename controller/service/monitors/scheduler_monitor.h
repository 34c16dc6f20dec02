// Detects, on the primary, that the active scheduler is gone. The replicated state records which
// scheduler joined last, but not whether it is alive. Standby schedulers are notified of its
// absence and take over by joining. Thread: the consensus thread.
#ifndef XCE_CONTROLLER_SERVICE_MONITORS_SCHEDULER_MONITOR_H_
#define XCE_CONTROLLER_SERVICE_MONITORS_SCHEDULER_MONITOR_H_

#include <cstdint>

#include "controller/push/hub.h"
#include "controller/service/connections.h"
#include "controller/service/options.h"
#include "controller/state/state.h"

namespace xce::service {

class SchedulerMonitor {
 public:
  SchedulerMonitor(const ServiceOptions* options, const state::State* state,
                   const Connections* connections, push::Hub* hub)
      : options_(options), state_(state), connections_(connections), hub_(hub) {}

  // Counts the active scheduler as present at that time.
  void mark_present(uint64_t at_ms) {
    seen_ms_ = at_ms;
    gone_ = false;
  }
  // Notifies the standby schedulers, once per absence.
  void mark_gone();
  // Calls mark_gone() if the active scheduler has been absent or silent for too long.
  void check(uint64_t now_ms);
  bool gone() const { return gone_; }

 private:
  const ServiceOptions* const options_;
  const state::State* const state_;
  const Connections* const connections_;
  push::Hub* const hub_;
  uint64_t seen_ms_ = 0;
  bool gone_ = false;
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_MONITORS_SCHEDULER_MONITOR_H_
