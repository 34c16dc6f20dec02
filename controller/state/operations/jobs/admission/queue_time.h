// Waiting jobs whose queue's maximum time has changed since they were admitted. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_QUEUE_TIME_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_QUEUE_TIME_H_

#include "model/types/job.h"

namespace xce::state {

struct ApplyContext;

// Call before a placement. In a queue with a maximum, a job without a time limit gets the limit
// that a new job would get, unless an administrator removed its limit.
void default_time_limit(ApplyContext& context, Job& job);

// Release 0.4 did not record who set a time limit. It would have started the waiting jobs that
// exceed their queue's maximum, so their limits count as an administrator's.
void keep_time_limits_of_04(ApplyContext& context);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_QUEUE_TIME_H_
