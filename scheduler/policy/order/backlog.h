// How long smaller jobs may pass a job, with OrderSettings::smallest_first. PURE.
#ifndef XCE_SCHEDULER_POLICY_ORDER_BACKLOG_H_
#define XCE_SCHEDULER_POLICY_ORDER_BACKLOG_H_

#include <cstdint>

#include "scheduler/policy/view/view.h"

namespace xce::sched {

// The time that the usable CPUs, or GPUs if that is longer, need for the rest of the running jobs and
// for all ready jobs, but at most OrderSettings::overdue_after_s. A job that came last would wait
// about this long in the order of arrival. A job without a time limit counts with its user's usual
// run time.
int64_t backlog_ms(const View& view, int64_t now_ms);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_ORDER_BACKLOG_H_
