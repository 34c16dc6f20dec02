// When each waiting job is expected to start: the scheduler's own rounds, run forward on a copy of
// the view (forward_run.h). PURE.
#ifndef XCE_SCHEDULER_POLICY_EXPLAIN_ESTIMATE_H_
#define XCE_SCHEDULER_POLICY_EXPLAIN_ESTIMATE_H_

#include <vector>

#include "model/types/request.h"
#include "scheduler/policy/explain/forward_run.h"

namespace xce::sched {

// The records whose first job starts within the horizon, in the order of their starts. `planned`,
// unless null, receives the first EstimateLimits::max_records starts, of every task.
std::vector<Estimate> estimate_starts(Outlook outlook, const EstimateLimits& limits,
                                      std::vector<PlannedStart>* planned = nullptr);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_EXPLAIN_ESTIMATE_H_
