#include "common/calendar/time_text.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <map>
#include <string>

#include "absl/time/time.h"

namespace xce {
namespace {

constexpr int64_t kNowMs = 1'773'135'000'000;  // 2026-03-10 09:30 UTC

constexpr Zone kTwelveHoursBehind = {
    [](int64_t seconds) { return kUtcZone.to_civil(seconds - 43'200); },
    [](absl::CivilSecond civil) { return kUtcZone.to_seconds(civil) + 43'200; }};

std::string in_utc(const std::string& text, const Zone& zone = kUtcZone) {
  const auto ms = parse_time_ms(text, kNowMs, zone);
  if (!ms) return "refused";
  return absl::FormatTime("%Y-%m-%d %H:%M:%E*S", absl::FromUnixMillis(*ms), absl::UTCTimeZone());
}

TEST(TimeText, AcceptsAgesDaysAndDates) {
  const std::map<std::string, std::string> cases = {
      {"7d", "2026-03-03 09:30:00"},
      {"1d12h", "2026-03-08 21:30:00"},
      {"12h1d", "2026-03-08 21:30:00"},
      {"0.5d", "2026-03-09 21:30:00"},
      {"1H30m", "2026-03-10 08:00:00"},
      {"+90m", "2026-03-10 08:00:00"},
      {"250ms", "2026-03-10 09:29:59.75"},
      {"2000µs", "2026-03-10 09:29:59.998"},
      {"0", "2026-03-10 09:30:00"},
      {"0h", "2026-03-10 09:30:00"},
      {"now", "2026-03-10 09:30:00"},
      {"today", "2026-03-10 00:00:00"},
      {"yesterday", "2026-03-09 00:00:00"},
      {"14:30", "2026-03-10 14:30:00"},
      {"2:30:05", "2026-03-10 02:30:05"},
      {"2026-01", "2026-01-01 00:00:00"},
      {"2026-1-5", "2026-01-05 00:00:00"},
      {"2026- 1- 5T 9: 5", "2026-01-05 09:05:00"},
      {"-0s", "2026-03-10 09:30:00"},
      {"2026-01-31Z", "2026-01-31 00:00:00"},
      {"2026-01-31 14:30", "2026-01-31 14:30:00"},
      {"2026-01-31 14:30+02:00", "2026-01-31 12:30:00"},
      {"2026-01-31T14:30:05.5+01:00", "2026-01-31 13:30:05.5"},
      {"2026-01-31T14:30:05,5Z", "2026-01-31 14:30:05.5"},
  };
  for (const auto& [text, expected] : cases) EXPECT_EQ(in_utc(text), expected) << text;
}

TEST(TimeText, UsesTheZoneUnlessTheTextHasOne) {
  EXPECT_EQ(in_utc("today", kTwelveHoursBehind), "2026-03-09 12:00:00");
  EXPECT_EQ(in_utc("14:30", kTwelveHoursBehind), "2026-03-10 02:30:00");
  EXPECT_EQ(in_utc("2026-01", kTwelveHoursBehind), "2026-01-01 12:00:00");
  EXPECT_EQ(in_utc("2026-01-31", kTwelveHoursBehind), "2026-01-31 12:00:00");
  EXPECT_EQ(in_utc("2026-01-31Z", kTwelveHoursBehind), "2026-01-31 00:00:00");
}

TEST(TimeText, RefusesAnythingElse) {
  for (const char* text : {"", "+", "7", "d", "-1d", "1d-1h", "1h30", "1w", "1.2.3h", "inf",
                           "25:00", "2026-02-31", "2026-02-00", "1969-12-31", "10000-01-01",
                           "infinite-future", "99999d2000000h", "99999999999999999999d"})
    EXPECT_EQ(in_utc(text), "refused") << text;
  EXPECT_EQ(in_utc(std::string(200, '0') + "1h"), "refused");
}

}  // namespace
}  // namespace xce
