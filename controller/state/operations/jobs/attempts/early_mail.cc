#include "controller/state/operations/jobs/attempts/early_mail.h"

#include "controller/state/operations/jobs/attempts/attempt_log.h"

namespace xce::state {
namespace {

constexpr uint32_t kEarlyMail = kMailAtStart | kMailAtRequeue | kMailAtDeadDependency | kTimedMail;
// In mails_due, and only beside one of those: the job stays on the list once they are sent.
constexpr uint32_t kEndIsDue = 4;

void set_mails_due(JobTable& jobs, Job& job, uint32_t early, bool end_is_due) {
  const uint32_t due = early != 0 && end_is_due ? early | kEndIsDue : early;
  if (due != job.attempts->mails_due)
    edit_attempts(job, [due](AttemptLog& log) { log.mails_due = due; });
  if (early != 0 || end_is_due) {
    jobs.to_notify().insert(job.id);
  } else {
    jobs.to_notify().erase(job.id);
  }
}

}  // namespace

bool mails_alone(const Job& job) {
  return job.array_id == 0 || (job.spec.options->mail_events & kMailPerTask) != 0;
}

void note_mail_event(JobTable& jobs, Job& job, uint32_t events) {
  const JobOptions& options = job.spec.options;
  events &= options.mail_events;
  if (events == 0 || options.mail.empty() || job.spec.step) return;
  if (!mails_alone(job) && job.id != job.first_task_id()) return;
  set_mails_due(jobs, job, (job.attempts->mails_due & kEarlyMail) | events, /*end_is_due=*/false);
}

void set_end_notification(JobTable& jobs, Job& job, bool is_due) {
  set_mails_due(jobs, job, job.attempts->mails_due & kEarlyMail & ~kTimedMail, is_due);
}

bool take_early_mail(JobTable& jobs, Job& job, uint32_t events) {
  const uint32_t due = job.attempts->mails_due;
  if ((due & kEarlyMail & events) == 0) return false;
  set_mails_due(jobs, job, due & kEarlyMail & ~events, (due & kEndIsDue) != 0);
  return true;
}

}  // namespace xce::state
