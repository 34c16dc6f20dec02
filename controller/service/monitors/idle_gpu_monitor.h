// Finds the jobs whose GPUs are idle on all their hosts at once, for queues with rules about that.
//
// Each report of a worker says for how long the job's GPUs on that host have been idle. A worker
// makes a report only after its previous one was applied (worker/lifecycle/gpu_meter.h), so the
// report was made between the two arrivals. That places the idle period on this node's monotonic
// clock, whatever the delay, and without trusting any wall clock.
//
// Nothing here is replicated: a new primary needs two reports from each host.
// Thread: the consensus thread.
#ifndef XCE_CONTROLLER_SERVICE_MONITORS_IDLE_GPU_MONITOR_H_
#define XCE_CONTROLLER_SERVICE_MONITORS_IDLE_GPU_MONITOR_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "controller/state/state.h"

namespace xce::service {

class IdleGpuMonitor {
 public:
  // `state` must outlive it.
  explicit IdleGpuMonitor(const state::State* state) : state_(state) {}

  // This node has become the primary.
  void restart();
  // The primary has applied this entry. `now_ms` is monotonic.
  void on_applied(const Entry& entry, const state::Applied& applied, uint64_t now_ms);
  // Appends the operations to propose: see judge_idle_gpus() in the state machine.
  void take_findings(std::vector<Op>* ops);

 private:
  struct HostReports {
    uint64_t seq = 0;                        // of the newest
    int64_t previous_ms = 0, newest_ms = 0;  // arrivals; 0: there was none
    uint32_t idle_s = 0, interval_s = 0;     // of the newest
    uint64_t round = 0;                      // in which it arrived
  };
  struct Watch {
    uint32_t attempt = 0;
    std::map<std::string, HostReports> hosts = {};  // those with GPUs
    uint64_t round = 1;                             // ends when every host has reported
    size_t reported = 0;                            // hosts, in this round
  };

  void on_report(const std::string& host, const Report& report, int64_t now_ms);
  static uint32_t common_idle_s(const Watch& watch, int64_t now_ms);

  const state::State* const state_;
  std::map<JobId, Watch> watches_;
  std::vector<Report> findings_;
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_MONITORS_IDLE_GPU_MONITOR_H_
