// What preempting a running job costs. PURE.
#ifndef XCE_SCHEDULER_POLICY_PREEMPT_LOSS_H_
#define XCE_SCHEDULER_POLICY_PREEMPT_LOSS_H_

#include <cstddef>
#include <cstdint>

#include "scheduler/policy/claims/room.h"
#include "scheduler/policy/order/guarantees.h"
#include "scheduler/policy/view/view.h"

namespace xce::sched {

// A victim on several hosts makes room on several, so each of up to `hosts` bears a part of the work.
Loss loss_of(const View& view, const Guarantees& guarantees, const JobRecord& victim,
             int64_t time_ms, size_t hosts);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_PREEMPT_LOSS_H_
