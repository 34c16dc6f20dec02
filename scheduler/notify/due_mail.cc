#include "scheduler/notify/due_mail.h"

#include "model/types/mail_events.h"
#include "model/types/pauses.h"

namespace xce::sched {
namespace {

bool has_come(const Job& job, MailEvent event, int64_t now_ms) {
  const int percent = percent_of_time_limit(event);
  if (percent == 0) return true;
  if (job.start_ms == 0 || job.spec.time_limit_s == 0) return false;
  const int64_t ran_ms = now_ms - job.start_ms - paused_s(job, now_ms) * 1000;
  return ran_ms >= int64_t{job.spec.time_limit_s} * 1000 * percent / 100;
}

}  // namespace

std::optional<Delivery> due_delivery(const Job& job, int64_t now_ms) {
  const uint32_t due = job.attempts->mails_due;
  if (due == 0) return Delivery{job.id, job.end_ms, job.spec.user};
  for (const MailEvent event : {kMailAtStart, kMailAtRequeue, kMailAtDeadDependency,
                                kMailAt50Percent, kMailAt80Percent, kMailAt90Percent}) {
    if ((due & event) != 0 && has_come(job, event, now_ms))
      return Delivery{job.id, job.end_ms, job.spec.user, event};
  }
  return std::nullopt;
}

}  // namespace xce::sched
