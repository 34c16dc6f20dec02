#include "frontend/session/poll_pace.h"

#include <gtest/gtest.h>

namespace xce::cli {
namespace {

int polls_until(PollPace* pace, int64_t end_ms, int64_t asked_ms = PollPace::kLongestMs) {
  int polls = 0;
  for (; pace->due_ms() <= end_ms; ++polls) pace->polled(pace->due_ms(), asked_ms);
  return polls;
}

TEST(PollPace, PausesGrowToAMinute) {
  PollPace pace;
  pace.hurry(0);
  EXPECT_EQ(pace.due_ms(), 100);
  EXPECT_LE(polls_until(&pace, 120'000), 20);
  EXPECT_EQ(polls_until(&pace, pace.due_ms() + 599'999), 10);
}

TEST(PollPace, PausesGrowOnlyAsFarAsThePrimaryAsks) {
  PollPace pace;
  pace.hurry(0);
  polls_until(&pace, 600'000, /*asked_ms=*/1000);
  EXPECT_LE(pace.due_ms(), 601'000);
}

TEST(PollPace, ARelaxedCommandPollsOnceAMinuteUntilItHurries) {
  PollPace pace;
  pace.relax(0);
  EXPECT_EQ(polls_until(&pace, 120'000, /*asked_ms=*/1000), 2);
  pace.hurry(130'000);
  pace.hurry(130'050);
  EXPECT_EQ(pace.due_ms(), 130'100);
}

}  // namespace
}  // namespace xce::cli
