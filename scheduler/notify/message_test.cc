#include "scheduler/notify/message.h"

#include <gtest/gtest.h>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"

namespace xce::sched {
namespace {

Job failed_job(const std::string& addresses = "ann") {
  JobOptions options;
  options.mail = addresses;
  Job job;
  job.id = 17;
  job.state = JobState::kFailed;
  job.start_ms = 1000;
  job.end_ms = 5000;
  job.allocs = {Alloc()};
  job.spec.options = options;
  return job;
}

TEST(Message, KeepsUserTextOnItsLineOfTheMail) {
  Job job = failed_job();
  job.reason = "one\ntwo\x1b[2J";
  job.stdout_file = std::string("/a\r\nb");
  const std::string mail = job_message(job).mail;
  EXPECT_TRUE(absl::StrContains(mail, "\nReason:    one two [2J\n")) << mail;
  EXPECT_TRUE(absl::StrContains(mail, "\nOutput:    /a  b\n")) << mail;
}

TEST(Message, ShowsTheCodeBesideTheReason) {
  Job job = failed_job();
  job.reason = CodedText("too slow", "ended_at_time_limit", {"60"});
  const Message message = job_message(job);
  EXPECT_TRUE(absl::StrContains(message.mail, "too slow\nCode:      ended_at_time_limit\n"));
  EXPECT_TRUE(absl::StrContains(message.webhook_body, R"("reason_code":"ended_at_time_limit")"));
}

TEST(Message, FoldsALongListOfRecipients) {
  const std::string address(250, 'a');
  const Job job = failed_job(address + "," + address + "," + address + "," + address);
  for (const absl::string_view line : absl::StrSplit(job_message(job).mail, '\n'))
    EXPECT_LE(line.size(), 998U);
}

TEST(Message, OmitsFieldsThatMakeTheWebhookBodyTooLarge) {
  Job job = failed_job();
  job.reason = std::string(kMaxWebhookBodyBytes / 3, '"');
  const std::string body = job_message(job).webhook_body;
  EXPECT_TRUE(absl::StartsWith(body, R"({"id":"xce-17-5000",)")) << body;
  EXPECT_TRUE(absl::StrContains(body, R"("state":"FAILED")")) << body;
  EXPECT_TRUE(absl::EndsWith(body, R"("omitted":["reason","explanation"]})")) << body;
}

}  // namespace
}  // namespace xce::sched
