// Jobs that must finish by a deadline (JobOptions::deadline_ms), and time limits that may be lowered
// (JobOptions::min_time_s). PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_DEADLINES_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_DEADLINES_H_

#include <cstdint>

#include "controller/state/tables/tables.h"

namespace xce::state {

// Call for a waiting job that is about to start. Cancels it and returns true if it is too late.
bool end_if_overdue(ApplyContext& context, JobId id);

// Call for a job that has just been placed. Lowers its time limit so that it ends by its deadline.
void limit_to_deadline(const ApplyContext& context, Job& job);

// Cancels a bounded number of the waiting jobs that can no longer meet their deadlines.
void end_overdue_jobs(ApplyContext& context);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_DEADLINES_H_
