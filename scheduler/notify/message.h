// The contents of the mail and the webhook call about a job or an array. No I/O.
#ifndef XCE_SCHEDULER_NOTIFY_MESSAGE_H_
#define XCE_SCHEDULER_NOTIFY_MESSAGE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "model/types/job.h"
#include "model/types/mail_events.h"

namespace xce {
class ArraySummary;
}  // namespace xce

namespace xce::sched {

// curl 7 reads at most 100 KiB per line of its configuration, which carries the body.
inline constexpr size_t kMaxWebhookBodyBytes = 96 << 10;

struct Message {
  // Identifies one end of one job or array. Every attempt by any scheduler uses the same id.
  std::string id;
  bool failed = false;  // the job, or a task of the array, did not complete
  std::string mail;     // headers and body in 7-bit ASCII, for `sendmail -t`
  // JSON. With every quote and backslash counted twice, it has at most kMaxWebhookBodyBytes.
  std::string webhook_body;
};

Message job_message(const Job& job);

// Whether the job's notifications are about its whole array.
bool mails_as_array(const Job& job);

// The mail for an event before the end of a job, or of the array of which it is the first task.
Message event_message(const Job& job, MailEvent event);

// `last` is the task that ended last, and `tasks` counts the array's tasks by state.
Message array_message(const Job& last, const ArraySummary& summary,
                      const std::map<JobState, uint64_t>& tasks);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_NOTIFY_MESSAGE_H_
