// The first time at which one job has room, without a Timeline of all hosts where that is possible.
// PURE.
#ifndef XCE_SCHEDULER_POLICY_PLACEMENT_FIRST_SLOT_H_
#define XCE_SCHEDULER_POLICY_PLACEMENT_FIRST_SLOT_H_

#include <cstdint>

#include "scheduler/policy/placement/timeline.h"

namespace xce::sched {

// As Timeline::find(). If jobs without a time limit are in the way, the slot has hosts but no time. It
// has none if they can never run the job, or if nobody knows when its licenses are given back.
Timeline::Slot first_slot(const Future& future, const Demand& asks, const Where& where,
                          int64_t duration_ms);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_PLACEMENT_FIRST_SLOT_H_
