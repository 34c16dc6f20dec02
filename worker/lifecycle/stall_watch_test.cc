#include "worker/lifecycle/stall_watch.h"

#include <gtest/gtest.h>

namespace xce::worker {
namespace {

TEST(StallWatch, ReportsAFaultAfterTenSecondsAndFallsSilentAfterTwenty) {
  StallWatch watch({});
  for (int64_t s = 0; s < 10; ++s) EXPECT_EQ(watch.look(7, s * 1000), Stall::kNone) << s;
  for (int64_t s = 10; s < 20; ++s) EXPECT_EQ(watch.look(7, s * 1000), Stall::kFault) << s;
  EXPECT_EQ(watch.look(7, 20'000), Stall::kSilent);
  EXPECT_EQ(watch.look(8, 21'000), Stall::kNone);
}

TEST(StallWatch, AFreezeOfTheWholeProcessIsNotAStall) {
  StallWatch watch({});
  EXPECT_EQ(watch.look(7, 0), Stall::kNone);
  EXPECT_EQ(watch.look(7, 600'000), Stall::kNone);
}

}  // namespace
}  // namespace xce::worker
