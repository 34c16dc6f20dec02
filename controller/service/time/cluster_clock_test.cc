#include "controller/service/time/cluster_clock.h"

#include <gtest/gtest.h>

namespace xce::service {
namespace {

constexpr int64_t kDay = 86'400'000;
constexpr int64_t kNoon = 20'000 * kDay;

TEST(ClusterClock, OneWrongClockOfThreeDoesNotCount) {
  for (const int64_t wrong : {30 * kDay, -30 * kDay}) {
    ClusterClock clock(kNoon + wrong, 1000);  // its own
    clock.agree({kNoon + wrong, kNoon + 3, kNoon}, 3, 1000);
    EXPECT_NEAR(static_cast<double>(clock.time_ms(1000) - kNoon), 0, 3);
    EXPECT_NEAR(static_cast<double>(clock.time_ms(3000) - kNoon), 2000, 3);
  }
}

TEST(ClusterClock, OfTwoClocksTheTimeUntilNowDecides) {
  ClusterClock clock(kNoon + 30 * kDay, 0);
  clock.follow(kNoon, 500);  // the primary's last entry; then it died
  clock.agree({kNoon + 30 * kDay, kNoon + 10}, 3, 600);
  EXPECT_EQ(clock.time_ms(600), kNoon + 100);
  // After an outage of an hour the log is behind both.
  clock.follow(kNoon - kDay, 700);
  clock.agree({kNoon + 30 * kDay, kNoon}, 3, 700);
  EXPECT_EQ(clock.time_ms(700), kNoon);
}

TEST(ClusterClock, CatchesUpWithTheExpectedTimeAsFarAsTheClocksAllow) {
  ClusterClock clock(kNoon, 0);
  clock.follow(kNoon - 4000, 0);  // an entry that is applied late
  clock.agree({kNoon - kDay, kNoon}, 3, 0, kNoon);
  EXPECT_EQ(clock.time_ms(0), kNoon);
  clock.agree({kNoon - kDay, kNoon - 4000}, 3, 0, kNoon);  // a delayed reading
  EXPECT_EQ(clock.time_ms(0), kNoon - 4000);
  clock.agree({kNoon - kDay, kNoon}, 3, 0, kNoon);
  EXPECT_EQ(clock.time_ms(0), kNoon);
}

TEST(ClusterClock, AMinorityIsNotBelievedNotEvenAboutItself) {
  ClusterClock clock(kNoon, 0);
  clock.agree({kNoon + kDay}, 3, 0);
  EXPECT_EQ(clock.time_ms(0), kNoon);
  EXPECT_FALSE(clock.agreed());
  clock.agree({kNoon + kDay, kNoon + kDay}, 4, 0);
  EXPECT_EQ(clock.time_ms(0), kNoon);
}

TEST(ClusterClock, AnOnlyControllersClockIsTheTimeAndMayBeSetRight) {
  ClusterClock clock(kNoon + 30 * kDay, 0);
  clock.agree({kNoon + 30 * kDay}, 1, 0);
  EXPECT_EQ(clock.time_ms(0), kNoon + 30 * kDay);
  clock.agree({kNoon}, 1, 10);
  EXPECT_EQ(clock.time_ms(10), kNoon);
}

TEST(ClusterClock, TheTimeOfAnOldEntryIsNotAgreed) {
  ClusterClock clock(kNoon, 0);
  clock.agree({kNoon}, 1, 0);
  clock.follow(kNoon - 100, 0);
  EXPECT_TRUE(clock.agreed());
  clock.follow(kNoon - kDay, 0);
  EXPECT_FALSE(clock.agreed());
  clock.agree({kNoon}, 1, 0);
  EXPECT_TRUE(clock.agreed());
  EXPECT_EQ(clock.time_ms(0), kNoon);
}

TEST(ClusterClock, WrongOnesAreNamed) {
  EXPECT_EQ(wrong_clocks({{1, kNoon}, {2, kNoon + 9'000}}, kNoon), "");
  EXPECT_EQ(wrong_clocks({{1, kNoon}, {2, kNoon + 30 * kDay - 5}, {3, kNoon - 90'000}}, kNoon),
            "controller 2's clock is 30 days ahead, controller 3's clock is 2 minutes behind; "
            "correct the time and keep it synchronized with NTP");
}

}  // namespace
}  // namespace xce::service
