// Mail that is sent before a job's end: see MailEvent. PURE.
//
// AttemptLog::mails_due has those that are still to be sent. The job is on the list of
// notifications (JobTable::to_notify) while one of these, or the one for its end, is due.
// Mail about the time limit is listed from the start, and the scheduler waits for its time.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_EARLY_MAIL_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_EARLY_MAIL_H_

#include <cstdint>

#include "controller/state/tables/job_table.h"
#include "model/types/mail_events.h"

namespace xce::state {

// False for a task whose array sends mail as a whole. Only the first task then sends early mail.
bool mails_alone(const Job& job);

// Makes the mail of these events due, as far as the job has asked for it.
void note_mail_event(JobTable& jobs, Job& job, uint32_t events);

// Lists the notification of the job's end, or takes it off the list. The attempt is over, so this
// drops the mail about its time limit.
void set_end_notification(JobTable& jobs, Job& job, bool is_due);

// The scheduler has sent the mail of these events. Returns false if none of them was due.
bool take_early_mail(JobTable& jobs, Job& job, uint32_t events);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_EARLY_MAIL_H_
