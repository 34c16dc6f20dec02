#include "scheduler/notify/message.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "model/json/json.h"
#include "scheduler/notify/text.h"

namespace xce::sched {
namespace {

using absl::StrCat;

constexpr size_t kMaxNameBytes = 200;
constexpr size_t kMaxValueBytes = 4096;  // of a line in the mail's body
constexpr size_t kFoldAfterBytes = 900;  // RFC 5322 allows 998 bytes per line

// What differs between a job and an array.
struct Contents {
  const char* noun;  // "Job"
  const char* key;   // "job"
  JobId id;
  std::string outcome;
  bool failed;
  std::string details;  // lines of the mail's body
  Json record;
  std::string id_suffix = {};  // for an event before the end
};

std::string detail(const char* label, const std::string& value) {
  return StrCat(label, plain_line(value, kMaxValueBytes), "\n");
}

// The controllers accept only addresses without special characters.
std::string to_header(const std::string& addresses) {
  const char* const separator = addresses.size() > kFoldAfterBytes ? ",\n " : ",";
  return StrCat("To: ", absl::StrJoin(absl::StrSplit(addresses, ','), separator), "\n");
}

// Drops the largest fields of the record until the body fits.
std::string bounded_text(Json body, const char* key) {
  while (true) {
    std::string text = json_text(body);
    const auto escaped = static_cast<size_t>(
        std::count_if(text.begin(), text.end(), [](char c) { return c == '"' || c == '\\'; }));
    if (text.size() + escaped <= kMaxWebhookBodyBytes) return text;
    std::pair<size_t, std::string> largest;
    for (const auto& field : body[key].items())
      largest = std::max(largest, {json_text(field.value()).size(), field.key()});
    body[key].erase(largest.second);
    body["omitted"].push_back(largest.second);
  }
}

Message compose(const Job& job, Contents contents) {
  const auto summary = [&contents](const std::string& name) {
    return StrCat(contents.noun, " ", contents.id, " (", name, ") ", contents.outcome);
  };
  const std::string name = plain_line(std::string(job.spec.name), kMaxNameBytes);
  Message message;
  message.id = StrCat("xce-", contents.id, "-",
                      contents.id_suffix.empty() ? StrCat(job.end_ms) : contents.id_suffix);
  message.failed = contents.failed;
  const std::string body =
      StrCat(summary(name), "\n\n", detail("User:      ", job.spec.user), contents.details,
             "\nRun 'xce job ", contents.id, "' for details.\n");
  message.mail =
      StrCat(to_header(job.spec.options->mail), mail_header("Subject", "[XCE] " + summary(name)),
             "Message-ID: <", message.id,
             "@xce>\n"
             "Auto-Submitted: auto-generated\n"
             "MIME-Version: 1.0\n"
             "Content-Type: text/plain; charset=UTF-8\n"
             "Content-Transfer-Encoding: quoted-printable\n\n",
             quoted_printable(body));
  message.webhook_body = bounded_text({{"id", message.id},
                                       {"text", summary(chat_literal(name))},
                                       {contents.key, std::move(contents.record)}},
                                      contents.key);
  return message;
}

}  // namespace

Message job_message(const Job& job) {
  std::string details = job.reason.empty() ? "" : detail("Reason:    ", job.reason);
  if (!job.reason.code().empty()) details += detail("Code:      ", job.reason.code());
  if (job.start_ms != 0 && !job.allocs.empty()) {
    const absl::Duration run_time = absl::Seconds((job.end_ms - job.start_ms) / 1000);
    absl::StrAppend(&details, detail("Exit code: ", StrCat(job.exit_code)),
                    detail("Run time:  ", absl::FormatDuration(run_time)),
                    detail("Host:      ", job.allocs[0].host),
                    detail("Output:    ", job.stdout_file.get()));
  }
  return compose(job, {"Job", "job", job.id, StrCat("ended: ", name_of(job.state)),
                       job.state != JobState::kCompleted, std::move(details), json_of(job, false)});
}

bool mails_as_array(const Job& job) {
  return job.array_id != 0 && (job.spec.options->mail_events & kMailPerTask) == 0;
}

Message event_message(const Job& job, MailEvent event) {
  const bool began = event == kMailAtStart, is_array = mails_as_array(job);
  const std::string details =
      began && !job.allocs.empty() ? detail("Host:      ", job.allocs[0].host) : "";
  std::string outcome = began ? "began" : "was requeued", kind = began ? "start" : "requeue";
  if (const int percent = percent_of_time_limit(event); percent != 0) {
    outcome = StrCat("has used ", percent, "% of its time limit");
    kind = StrCat("time", percent);
  } else if (event == kMailAtDeadDependency) {
    outcome = "has a dependency that can never be met";
    kind = "dependency";
  }
  return compose(job, {is_array ? "Array" : "Job", "job", is_array ? job.array_id : job.id, outcome,
                       false, details, Json::object(), StrCat(kind, "-", job.attempt)});
}

Message array_message(const Job& last, const ArraySummary& summary,
                      const std::map<JobState, uint64_t>& tasks) {
  std::vector<std::string> counts;
  bool failed = false;
  for (const auto& [state, count] : tasks) {
    counts.push_back(StrCat(count, " ", name_of(state)));
    failed = failed || state != JobState::kCompleted;
  }
  return compose(last, {"Array", "array", last.array_id, "ended: " + absl::StrJoin(counts, ", "),
                        failed, "", summary.json()});
}

}  // namespace xce::sched
