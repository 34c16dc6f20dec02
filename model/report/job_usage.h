// Usage according to a job's own record, for what the ledger lacks: the time before it began, and
// the sizes of jobs. PURE.
#ifndef XCE_MODEL_REPORT_JOB_USAGE_H_
#define XCE_MODEL_REPORT_JOB_USAGE_H_

#include <cstdint>
#include <vector>

#include "model/accounting/budget.h"
#include "model/report/period.h"
#include "model/types/job.h"
#include "model/types/ledger.h"

namespace xce::report {

// The usage per second of these resources, including the GPU types.
std::vector<TimeUsed> rates_of(const Resources& amounts, const std::vector<Gres>& gres);

// One row per attempt that ran within the period, which must not extend into the future.
// Unless `ended_before_ms` is 0, only attempts that ended before that time count.
std::vector<LedgerRow> usage_of_attempts(const Job& job, const BillingWeights& weights,
                                         Period period, int64_t ended_before_ms);

// Whether attempts that the job's record no longer lists may have run within the period.
bool lacks_attempts(const Job& job, Period period);

}  // namespace xce::report

#endif  // XCE_MODEL_REPORT_JOB_USAGE_H_
