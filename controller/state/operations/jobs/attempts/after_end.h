// What follows the end of a job: a notification (mail, webhook) that a scheduler is to send, and the
// next job of a calendar. Internal. PURE. docs/internals/scheduler.md has the design.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_AFTER_END_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_AFTER_END_H_

#include "controller/state/tables/tables.h"

namespace xce::state {

// Checks a submission's mail addresses, webhook and calendar: E_XCE_INVALID.
Result check_after_end(const JobSpec& spec, bool rules_of_04);

// Lets a job with a calendar begin with the next whole minute at the earliest. The scheduler finds
// the calendar's first time from then on: the state machine knows no time zone.
void wait_for_calendar(int64_t now_ms, JobSpec& spec);

// Called once for each log entry: queues the notifications, and adds the next calendar jobs, of the
// jobs that the entry has ended and not requeued.
void follow_ends(ApplyContext& context);

// JobAction::kNotified: removes the notification from the list, and adds a failure to the job's
// reason. Result::count is 1 if it was on the list.
Result take_notification(ApplyContext& context, const Command& command, const JobControl& control);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_AFTER_END_H_
