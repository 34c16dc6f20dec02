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

}  // namespace
}  // namespace xce::consensus
