// Host liveness: which worker represents each host, when it was last seen, and what the primary
// does when it falls silent. The timing rules are in liveness.h.
//
// The inputs are workers' requests, applied events and the time. The outputs are operations for the
// replicated log, which the caller proposes, and closed subscriptions. Nothing here is replicated:
// a new primary starts counting again. Thread: the consensus thread.
#ifndef XCE_CONTROLLER_SERVICE_MONITORS_HOST_MONITOR_H_
#define XCE_CONTROLLER_SERVICE_MONITORS_HOST_MONITOR_H_

#include <array>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/types/span.h"
#include "controller/push/hub.h"
#include "controller/service/admin/local_node.h"
#include "controller/service/connections.h"
#include "controller/service/monitors/attempt_monitor.h"
#include "controller/service/monitors/idle_gpu_monitor.h"
#include "controller/service/monitors/liveness.h"
#include "controller/service/options.h"
#include "controller/service/request.h"
#include "controller/state/state.h"

namespace xce::service {

class HostMonitor {
 public:
  HostMonitor(const ServiceOptions* options, const state::State* state, const LocalNode* node,
              Connections* connections, push::Hub* hub)
      : options_(options),
        state_(state),
        node_(node),
        connections_(connections),
        hub_(hub),
        liveness_(options->host_grace_ms),
        attempts_(options, state, &liveness_),
        idle_gpus_(state) {}

  // This node has become the primary: the silence of every host counts from now.
  void restart(uint64_t now_ms) {
    joined_.clear();
    liveness_.restart(now_ms);
    attempts_.restart();
    idle_gpus_.restart();
  }
  // Decides whether a worker may join. Returns false if another live worker represents that host.
  // A silent one is disconnected, and must join again if it returns.
  bool admit(const Request& join, uint64_t now_ms);
  // A worker's join was applied.
  void on_joined(const std::string& host, uint64_t now_ms);
  // A worker does not join because it has seen a newer state. Its host becomes unreachable, but is
  // alive, so outdated controllers must neither fence it nor restart its jobs.
  void on_refused(const std::string& host, uint64_t now_ms);
  // A worker with a new data directory was refused until the host's leases have expired.
  void on_lost_data(const std::string& host, uint64_t now_ms) { liveness_.lost_data(host, now_ms); }
  // Whether the host counts as reachable only because an earlier primary has seen it.
  bool has_yet_to_join(const std::string& host) const;
  // The primary is serving a request of a worker.
  void on_request(const Request& request, uint64_t now_ms);
  // The primary has applied this entry.
  void on_applied(const Entry& entry, const state::Applied& applied, uint64_t now_ms) {
    idle_gpus_.on_applied(entry, applied, now_ms);
  }
  // The events of an applied entry.
  void on_events(absl::Span<const Event> events, uint64_t now_ms);

  // Whether every running worker has had the time to find this primary.
  bool have_had_time_to_join(uint64_t now_ms) const {
    return now_ms - liveness_.since_ms() >= options_->host_grace_ms + uint64_t{2} * spread_ms();
  }

  // Whether to call scan() now. A scan visits every host, so large clusters scan less often.
  bool scan_due(uint64_t now_ms) const;
  // Returns the operations to propose for silent hosts and for attempts; none unless this node is
  // serving. time_ms is the cluster time, and write_stall_ms is how long no write has finished.
  std::vector<Op> scan(uint64_t now_ms, int64_t time_ms, uint64_t write_stall_ms);
  // The number of hosts in each HostState at the last scan.
  const std::array<uint64_t, 4>& counts() const { return counts_; }
  // The number of GPUs at the last scan: healthy, and out of service.
  const std::array<uint64_t, 2>& gpu_counts() const { return gpu_counts_; }

 private:
  uint32_t spread_ms() const { return reconnect_spread_ms(*options_, state_->hosts().size()); }
  void scan_reboots(uint64_t now_ms, int64_t time_ms, std::vector<Op>* ops);

  const ServiceOptions* const options_;
  const state::State* const state_;
  const LocalNode* const node_;
  Connections* const connections_;
  push::Hub* const hub_;
  std::set<std::string> joined_;  // this primary
  Liveness liveness_;
  AttemptMonitor attempts_;
  IdleGpuMonitor idle_gpus_;
  uint64_t scanned_ms_ = 0, reboots_scanned_ms_ = 0;
  std::array<uint64_t, 4> counts_{};
  std::array<uint64_t, 2> gpu_counts_{};
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_MONITORS_HOST_MONITOR_H_
