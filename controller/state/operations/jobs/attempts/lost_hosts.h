// What the loss of a host does to the scripts and steps on it, for each kind of evidence. PURE.
// These rules apply from cluster version 0.4; docs/internals/attempts.md explains them.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_LOST_HOSTS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_LOST_HOSTS_H_

#include "controller/state/operations/jobs/attempts/outages.h"
#include "controller/state/tables/tables.h"

namespace xce::state {

// The host has just become unreachable.
void on_unreachable(ApplyContext& context, Host& host);
// The host's worker joins after a reboot. The worker itself reports its scripts and steps.
void on_reboot(ApplyContext& context, Host& host);
// Ends what the evidence covers on an unreachable host. The evidence is HostAction::kExpire,
// kGiveUp, kFenced, kRemoveLost, kOverdue or kTimeOut. After kRemoveLost, no job holds the host.
void give_up_host(ApplyContext& context, Host& host, HostAction evidence);

// An administrator has set one of the job's hosts down. The attempt is stopped with its grace
// period, and ends as LOST. Unless it may restart, it does not wait for that host to answer.
void set_host_down_for(ApplyContext& context, Job& job, Host& host);

// Ends the parts of a cancelled job or step that run on unreachable hosts.
void abandon_cancelled(ApplyContext& context, Job& job);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_LOST_HOSTS_H_
