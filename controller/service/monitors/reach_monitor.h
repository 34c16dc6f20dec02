// Moves the primary role to a standby that more hosts can reach. A standby reports the hosts that
// are cut off from the primary, and the primary decides. The rules are in reach.h.
// Thread: the consensus thread.
#ifndef XCE_CONTROLLER_SERVICE_MONITORS_REACH_MONITOR_H_
#define XCE_CONTROLLER_SERVICE_MONITORS_REACH_MONITOR_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "controller/consensus/replica.h"
#include "controller/service/admin/local_node.h"
#include "controller/service/monitors/reach.h"
#include "controller/service/options.h"
#include "controller/state/state.h"

namespace xce::service {

class ReachMonitor {
 public:
  ReachMonitor(const ServiceOptions* options, const state::State* state,
               consensus::Replica* replica, const LocalNode* node)
      : options_(options), state_(state), replica_(replica), node_(node) {}

  // A host's worker has sent a hello to this node, whatever its role.
  void on_hello(const std::string& host, uint64_t now_ms) {
    reach_.came(state_->hosts(), host, now_ms);
  }
  void on_became_primary(uint64_t now_ms);
  // The hosts that came while it was the primary were not cut off from another one.
  void on_stepped_down() {
    warning_.clear();
    reach_ = Reach();
  }
  // Reports to the primary, or hands the role over. Visits every host.
  void check(uint64_t now_ms);

  // For an hour after this node got the role for this reason, a warning that says so; else empty.
  const std::string& warning() const { return warning_; }

 private:
  struct Report {
    uint64_t primary = 0;  // the node that the hosts cannot reach
    size_t hosts = 0;
    uint64_t at_ms = 0;
  };

  const ServiceOptions* const options_;
  const state::State* const state_;
  consensus::Replica* const replica_;
  const LocalNode* const node_;
  Reach reach_;
  uint64_t stays_until_ms_ = 0;  // the primary does not hand over before this time
  Report last_report_;           // that this node sent as a standby
  std::string warning_;
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_MONITORS_REACH_MONITOR_H_
