// Drains a host on which jobs cannot start that do start elsewhere. PURE.
//
// A job that failed on the host and then started on another one is evidence. The host is drained
// if the evidence comes from two users, or if more hosts have started the one user's jobs than have
// failed them. So a directory that exists on a single host drains nothing. Any start on the host
// refutes all evidence.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_FAILING_HOSTS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_FAILING_HOSTS_H_

#include <cstdint>

#include "controller/state/tables/tables.h"

namespace xce::state {

// After this time, jobs try the host again even if its worker has reported no repair.
inline constexpr int64_t kLaunchDrainMs = int64_t{10} * 60 * 1000;

void add_launch_evidence(ApplyContext& context, Host& host, LaunchEvidence evidence);
// A job has started on the host, or may start there again.
void clear_launch_evidence(ApplyContext& context, Host& host);
// Call at each tick.
void end_launch_drains(ApplyContext& context);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_FAILING_HOSTS_H_
