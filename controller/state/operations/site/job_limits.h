// The settings of accounts and QOS that release 0.7 added: budgets per job, a user's limits per
// queue, and deny_on_limit. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_SITE_JOB_LIMITS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_SITE_JOB_LIMITS_H_

#include "model/types/command.h"

namespace xce::state {

Result check_queue_limits(const Association& record);

// Gives a record from an older client the values of these settings.
void keep_job_limits(const Policy& old, Policy* policy);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_SITE_JOB_LIMITS_H_
