// Finds hosts that a job's limits cover, when they do not cover its best hosts. PURE. Only the
// selector calls it.
//
// The offers are sorted by how much of the remaining limits they take per task, and the job gets
// the lightest ones on which it fits. If several limits or rack rules make that fail, a bounded
// search withholds one share after the other.
#ifndef XCE_SCHEDULER_POLICY_PLACEMENT_COVERED_H_
#define XCE_SCHEDULER_POLICY_PLACEMENT_COVERED_H_

#include "scheduler/policy/placement/selector.h"

namespace xce::sched {

// Empty if none were found. `where` has no allowance of its own.
Selection select_covered(const Demand& asks, const Where& where, const Supply& supply,
                         const Allowance& allowance);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_PLACEMENT_COVERED_H_
