// The limits that a job exceeds alone, whatever else runs: budgets per job, and with deny_on_limit
// also the limits and budgets of all jobs together. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_SITE_WHOLE_JOB_LIMITS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_SITE_WHOLE_JOB_LIMITS_H_

#include <vector>

#include "controller/state/operations/site/quota_holder.h"
#include "controller/state/tables/tables.h"
#include "model/fit/parts.h"

namespace xce::state {

// Gives a job without a time limit the longest one that the budgets per job cover. With `lower`, a
// longer time limit is lowered to that instead of being refused.
Result settle_job_budgets(const std::vector<QuotaHolder>& holders, const Queue& queue, bool lower,
                          JobSpec& spec);

// Refuses a job that could never start, if its QOS or that of its queue has deny_on_limit.
Result deny_on_limit(const Tables& tables, const std::vector<QuotaHolder>& holders,
                     const Queue& queue, const JobSpec& spec);

// Unlike fit::totals_of(), this includes the job's minimum of CPUs per host.
fit::Totals least_totals_of(const JobSpec& spec);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_SITE_WHOLE_JOB_LIMITS_H_
