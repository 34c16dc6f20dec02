// The cluster's time, as entries tell it, and what a wrong clock leaves behind.
#include "controller/state/testing/state_testutil.h"

namespace xce::state {
namespace {

constexpr int64_t kMonthMs = int64_t{30} * 86'400'000;

TEST(Time, StandsStillForAMinuteAtMostRatherThanGoBack) {
  Cluster c;
  c.apply({});
  const int64_t before = c.state.now_ms();
  c.time_ms = before - kMaxStandstillMs;
  c.apply({});
  EXPECT_EQ(c.state.now_ms(), before);
  c.time_ms = before + 1;
  c.apply({});
  EXPECT_EQ(c.state.now_ms(), before + 1);
}

TEST(Time, IsRightAgainWithTheFirstEntryOfARightClock) {
  Cluster c;
  c.apply({});
  const int64_t before = c.state.now_ms();
  c.time_ms += kMonthMs;
  c.apply({});
  EXPECT_EQ(c.state.now_ms(), before + kMonthMs);
  c.time_ms = before + 5;
  c.apply({});
  EXPECT_EQ(c.state.now_ms(), before + 5);
}

TEST(Time, AJobThatBeganUnderAWrongClockHasItsTrueLength) {
  Cluster c;
  c.time_ms += kMonthMs;
  const JobId id = c.running();
  c.time_ms -= kMonthMs;
  Report end = c.report("n1", NotifyKind::kFinish, id);
  end.usage.wall_ms = 7000;
  c.notify("n1", {end});
  const Job job = c.job(id);
  EXPECT_EQ(job.state, JobState::kCompleted);
  EXPECT_EQ(job.end_ms, c.time_ms);
  EXPECT_EQ(job.start_ms, c.time_ms - 7000);
  EXPECT_LE(job.submit_ms, job.start_ms);
}

}  // namespace
}  // namespace xce::state
