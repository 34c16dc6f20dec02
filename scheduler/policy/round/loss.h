// What preempting a running job costs. PURE.
#ifndef XCE_SCHEDULER_POLICY_ROUND_LOSS_H_
#define XCE_SCHEDULER_POLICY_ROUND_LOSS_H_

#include <cstddef>
#include <cstdint>

#include "scheduler/policy/round/guarantees.h"
#include "scheduler/policy/view/view.h"

namespace xce::sched {

struct Loss {
  int32_t queue_priority = 0;  // jobs of lower queues go first
  // Only with OrderSettings::preempt_least_harm, from 0 to 3: the job's account falls below its
  // guarantee (1), and the job does not restart (2).
  int64_t harm = 0;
  int64_t unsaved_ms = 0;  // since its start or its last checkpoint
  int64_t work = 0;        // that time, multiplied by its billing units
};

// A victim on several hosts makes room on several, so each of up to `hosts` bears a part of the work.
Loss loss_of(const View& view, const Guarantees& guarantees, const JobRecord& victim,
             int64_t time_ms, size_t hosts);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_ROUND_LOSS_H_
