#include "controller/service/time/steady_clock.h"

#include "gtest/gtest.h"

namespace xce::service {
namespace {

constexpr int64_t kLoggedMs = 1'800'000'000'000, kOneDayMs = 86'400'000;

TEST(SteadyClock, APrimaryAddsUpTheStepsInWholeSeconds) {
  SteadyClock clock;
  clock.lead(kLoggedMs, 5000);
  clock.measure(kLoggedMs + 100, 100);
  EXPECT_EQ(clock.offset_ms(), 5000);
  EXPECT_FALSE(clock.has_just_stepped(100));
  clock.measure(kLoggedMs + kOneDayMs + 500, 200);
  EXPECT_EQ(clock.offset_ms(), 5000 + kOneDayMs);
  EXPECT_TRUE(clock.has_just_stepped(300));
  EXPECT_FALSE(clock.has_just_stepped(9000));
  clock.measure(kLoggedMs + 9000, 9000);
  EXPECT_EQ(clock.offset_ms(), 5000);
}

TEST(SteadyClock, NeitherDriftNorADelayedReadingIsAStep) {
  SteadyClock clock;
  clock.lead(kLoggedMs, 0);
  int64_t now_ms = 0;
  for (; now_ms < kOneDayMs; now_ms += 200)
    clock.measure(kLoggedMs + now_ms + now_ms / 2000, now_ms);
  const int64_t time_ms = kLoggedMs + now_ms + now_ms / 2000;
  clock.measure(time_ms - 5000, now_ms);
  clock.measure(time_ms + 1000, now_ms + 1000);
  EXPECT_EQ(clock.offset_ms(), 0);
  clock.measure(time_ms - 3000, now_ms + 2000);
  clock.measure(time_ms, now_ms + 5000);
  EXPECT_EQ(clock.offset_ms(), -5000) << "this one has lasted";
}

TEST(SteadyClock, APrimaryExpectsSteadyTimeAndTheLoggedSteps) {
  SteadyClock clock;
  clock.follow(kLoggedMs, true, 0);
  clock.follow(kLoggedMs + 100, true, 4000);  // applied late
  EXPECT_EQ(clock.expected_ms(4000), 0);
  clock.lead(kLoggedMs + 100 + kOneDayMs, kOneDayMs);
  EXPECT_EQ(clock.expected_ms(4000), kLoggedMs + 4000 + kOneDayMs);
}

TEST(SteadyClock, TimeRunsOnWhileAStepBackAwaitsConfirmation) {
  SteadyClock clock;
  clock.lead(kLoggedMs, 0);
  clock.measure(kLoggedMs + 100, 100);
  clock.measure(kLoggedMs + 1000 - 28'000, 1000);
  EXPECT_EQ(clock.unconfirmed_ms(), 28'000);
  clock.measure(kLoggedMs + 4000 - 28'000, 4000);
  EXPECT_EQ(clock.unconfirmed_ms(), 0);
  EXPECT_EQ(clock.offset_ms(), -28'000);
}

TEST(SteadyClock, CorrectsAReportThatHasMissedAStepForward) {
  SteadyClock clock;
  clock.lead(kLoggedMs, 0);
  clock.measure(kLoggedMs + 100, 100);
  const int64_t time_ms = kLoggedMs + 1000 + 4000;
  clock.measure(time_ms, 1000);
  EXPECT_EQ(clock.corrected_ms(time_ms - 4010, time_ms, 1000), time_ms - 10);
  EXPECT_EQ(clock.corrected_ms(time_ms - 10, time_ms, 1000), time_ms - 10);
  EXPECT_EQ(clock.corrected_ms(time_ms + 5000, time_ms + 9000, 10'000), time_ms + 5000);
}

TEST(SteadyClock, AStepBackDoesNotHideAnOutage) {
  SteadyClock clock;
  clock.lead(kLoggedMs, 0);
  clock.measure(kLoggedMs - kOneDayMs, 100);
  EXPECT_GT(clock.serving_since_ms(), kLoggedMs);
}

TEST(SteadyClock, ANewPrimaryNoticesAStepDuringTheFailover) {
  SteadyClock clock;
  clock.follow(kLoggedMs, true, 1000);
  clock.follow(kLoggedMs + 1, true, 9000);  // applied late, after a stall
  clock.lead(kLoggedMs + 1, 0);
  clock.measure(kLoggedMs + 10'000 + kOneDayMs, 11'000);
  EXPECT_EQ(clock.offset_ms(), kOneDayMs);
  EXPECT_EQ(clock.serving_since_ms(), kLoggedMs + 10'000);
}

TEST(SteadyClock, AfterARestartOnlyTheAnchorTellsAStepForwardFromAnOutage) {
  const auto offset_after = [](SteadyClock clock, int64_t passed_ms) {
    clock.follow(kLoggedMs, false, 60'000);
    clock.lead(kLoggedMs, 0);
    clock.measure(kLoggedMs + passed_ms, 60'000);
    return clock.offset_ms();
  };
  EXPECT_EQ(offset_after(SteadyClock(kLoggedMs), 60'000), 0);
  EXPECT_EQ(offset_after(SteadyClock(kLoggedMs), 60'000 + kOneDayMs), kOneDayMs);
  EXPECT_EQ(offset_after(SteadyClock(), kOneDayMs), 0);
  EXPECT_EQ(offset_after(SteadyClock(), -kOneDayMs), -kOneDayMs);
}

}  // namespace
}  // namespace xce::service
