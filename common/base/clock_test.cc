#include "common/base/clock.h"

#include <chrono>

#include "gtest/gtest.h"

namespace xce {
namespace {

template <typename StandardClock>
int64_t standard_ms() {
  const auto since = StandardClock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::milliseconds>(since).count();
}

TEST(BaseClock, MonotonicTimeAgreesWithTheStandardLibrary) {
  const int64_t before = standard_ms<std::chrono::steady_clock>();
  const int64_t now = monotonic_ms();
  EXPECT_LE(before, now);
  EXPECT_LE(now, standard_ms<std::chrono::steady_clock>());
}

TEST(BaseClock, UnixTimeAgreesWithTheStandardLibrary) {
  const int64_t before = standard_ms<std::chrono::system_clock>();
  const int64_t now = unix_time_ms();
  EXPECT_LE(before, now);
  EXPECT_LE(now, standard_ms<std::chrono::system_clock>());
}

TEST(BaseClock, BootTimeIncludesMonotonicTime) {
  const int64_t monotonic = monotonic_ms();
  EXPECT_LE(monotonic, boot_time_ms());
  EXPECT_LT(boot_time_ms(), unix_time_ms());
}

}  // namespace
}  // namespace xce
