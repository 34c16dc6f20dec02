// Picks the hosts of a job with several parts. PURE. Only the selector calls it.
#ifndef XCE_SCHEDULER_POLICY_PLACEMENT_PARTS_H_
#define XCE_SCHEDULER_POLICY_PLACEMENT_PARTS_H_

#include "scheduler/policy/placement/selector.h"

namespace xce::sched {

// Finds hosts whenever there are any, also if the parts compete for them. The most expensive host is
// as cheap as possible.
Selection select_parts(const Demand& asks, const Where& where, const Supply& supply);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_PLACEMENT_PARTS_H_
