// A restored attempt that its lease has paused may have been given up by the lost cluster, and its
// job may have completed elsewhere since. Nothing on record says so. Such an attempt is therefore
// suspended until a user resumes it, as a waiting job is held. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_REPLACED_ATTEMPTS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_REPLACED_ATTEMPTS_H_

#include "controller/state/tables/tables.h"

namespace xce::state {

// Call when a worker joins. Settles AttemptLog::may_be_replaced for the jobs on its host.
void suspend_replaceable_attempts(ApplyContext& context, const Join& join);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_REPLACED_ATTEMPTS_H_
