#include "scheduler/notify/due_mail.h"

#include <gtest/gtest.h>

#include "model/types/mail_events.h"

namespace xce::sched {
namespace {

Job started_at_1s(uint32_t due, uint32_t time_limit_s, uint64_t suspended_ms = 0) {
  Job job;
  job.state = JobState::kRunning;
  job.start_ms = 1000;
  job.spec.time_limit_s = time_limit_s;
  AttemptLog log;
  log.mails_due = due;
  log.suspended_ms = suspended_ms;
  job.attempts = log;
  return job;
}

// -1 if nothing is due.
int64_t event_at(const Job& job, int64_t now_ms) {
  const std::optional<Delivery> delivery = due_delivery(job, now_ms);
  return delivery ? int64_t{delivery->event} : -1;
}

TEST(DueMail, MailAboutTheTimeLimitWaitsForItsShareOfTheRunTime) {
  EXPECT_EQ(event_at(started_at_1s(kMailAt80Percent, 100), 80'999), -1);
  EXPECT_EQ(event_at(started_at_1s(kMailAt80Percent, 100), 81'000), kMailAt80Percent);
  EXPECT_EQ(event_at(started_at_1s(kMailAt80Percent, 100, 5000), 85'999), -1);
  EXPECT_EQ(event_at(started_at_1s(kMailAt80Percent, 0), 1'000'000), -1);
}

TEST(DueMail, EarlierEventsGoFirst) {
  EXPECT_EQ(event_at(started_at_1s(kMailAtStart | kTimedMail, 100), 99'000), kMailAtStart);
  EXPECT_EQ(event_at(started_at_1s(kTimedMail, 100), 99'000), kMailAt50Percent);
  EXPECT_EQ(event_at(started_at_1s(0, 100), 99'000), 0) << "the end";
}

}  // namespace
}  // namespace xce::sched
