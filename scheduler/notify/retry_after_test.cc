#include "scheduler/notify/retry_after.h"

#include <gtest/gtest.h>

namespace xce::sched {
namespace {

int64_t pause_for(const std::string& value) {
  constexpr int64_t kNowMs = 1'700'000'000'000;  // Tue, 14 Nov 2023 22:13:20 GMT
  return retry_after_ms("HTTP/2 429\r\nretry-after: " + value + "\r\n\r\n", kNowMs);
}

TEST(RetryAfter, IsSecondsOrADateAndAtMostAnHour) {
  EXPECT_EQ(pause_for("20"), 20'000);
  EXPECT_EQ(pause_for("Tue, 14 Nov 2023 22:14:00 GMT"), 40'000);
  for (const char* value : {"18446744073709551615", "Wed, 15 Nov 2023 22:14:00 GMT"})
    EXPECT_EQ(pause_for(value), kMaxRetryAfterMs) << value;
  for (const char* value : {"", "-1", "soon", "Mon, 13 Nov 2023 22:14:00 GMT"})
    EXPECT_EQ(pause_for(value), 0) << value;
}

}  // namespace
}  // namespace xce::sched
