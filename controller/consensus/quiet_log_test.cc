#include "controller/consensus/quiet_log.h"

#include <gtest/gtest.h>

namespace xce::consensus {
namespace {

TEST(QuietLogTest, IsQuietOnceAfterAWholeWindowWithFewWrites) {
  constexpr uint64_t kBurst = QuietLog::kMaxBytes + 1;
  QuietLog log;
  EXPECT_FALSE(log.observe(kBurst, 1000));
  EXPECT_FALSE(log.observe(2 * kBurst, 1000 + QuietLog::kWindowMs));
  EXPECT_FALSE(log.observe(2 * kBurst + 1, 999 + 2 * QuietLog::kWindowMs));
  EXPECT_TRUE(log.observe(2 * kBurst + 2, 1000 + 2 * QuietLog::kWindowMs));
  EXPECT_FALSE(log.observe(2 * kBurst + 2, 1001 + 2 * QuietLog::kWindowMs));
}

TEST(QuietLogTest, ALaterNodeWaitsForMoreWindows) {
  QuietLog log;
  EXPECT_FALSE(log.observe(0, QuietLog::kWindowMs, 1));
  EXPECT_TRUE(log.observe(0, 2 * QuietLog::kWindowMs, 1));
  EXPECT_FALSE(log.observe(QuietLog::kMaxBytes + 1, 3 * QuietLog::kWindowMs, 1));
  EXPECT_FALSE(log.observe(QuietLog::kMaxBytes + 1, 4 * QuietLog::kWindowMs, 1));
}

}  // namespace
}  // namespace xce::consensus
