// What the loss of a host does to the scripts and steps on it, for each kind of evidence. PURE.
// These rules apply from cluster version 0.4; docs/internals/attempts.md explains them.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_LOST_HOSTS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_LOST_HOSTS_H_

#include <cstdint>

#include "controller/state/tables/tables.h"

namespace xce::state {

// Outages count toward Host::drain_after for this long.
inline constexpr int64_t kLossWindowMs = int64_t{24} * 3600 * 1000;
inline constexpr uint32_t kMaxDrainAfter = 20;

// The host has just become unreachable.
void on_unreachable(ApplyContext& context, Host& host);
// The host's worker joins after a reboot. The worker itself reports its scripts and steps.
void on_reboot(ApplyContext& context, Host& host);
// Ends what the evidence covers on an unreachable host. The evidence is HostAction::kExpire,
// kGiveUp, kFenced, kRemoveLost, kOverdue or kTimeOut. After kRemoveLost, no job holds the host.
void give_up_host(ApplyContext& context, Host& host, HostAction evidence);

// Fails the attempt of a job whose script failed, if one of its hosts is unreachable.
void blame_unreachable_host(ApplyContext& context, Job& job);
// Ends the parts of a cancelled job or step that run on unreachable hosts.
void abandon_cancelled(ApplyContext& context, Job& job);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_LOST_HOSTS_H_
