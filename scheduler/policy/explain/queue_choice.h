// Whether a waiting job could be moved to another queue. PURE.
#ifndef XCE_SCHEDULER_POLICY_EXPLAIN_QUEUE_CHOICE_H_
#define XCE_SCHEDULER_POLICY_EXPLAIN_QUEUE_CHOICE_H_

#include "scheduler/policy/view/view.h"

namespace xce::sched {

// Whether the queue is sure to admit the user, the account, the QOS and the time limit of such a
// job.
bool queue_admits(const View& view, const Queue& queue, const ClassKey& key);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_EXPLAIN_QUEUE_CHOICE_H_
