#include "common/calendar/zone_files.h"

#include <gtest/gtest.h>

#include <cstdint>

#include "absl/time/time.h"
#include "common/calendar/zone_rule.h"

namespace xce {
namespace {

TEST(ZoneRule, AgreesWithTheDatabase) {
  constexpr int64_t kYear2040Ms = 2'208'988'800'000, kStepMs = 1'800'000;
  for (const char* const name : {"Europe/Berlin", "America/New_York", "Australia/Lord_Howe",
                                 "Europe/Dublin", "Asia/Kathmandu", "America/Nuuk"}) {
    absl::TimeZone zone;
    if (!absl::LoadTimeZone(name, &zone)) GTEST_SKIP() << "no time zone database";
    const ZoneRule rule = ZoneRule::parse(zone_rule_of(name).value()).value();
    for (int64_t ms = kYear2040Ms; ms < kYear2040Ms + 48 * 366 * kStepMs; ms += kStepMs) {
      const int64_t local_ms = ms + int64_t{zone.At(absl::FromUnixMillis(ms)).offset} * 1000;
      ASSERT_EQ(rule.to_local_ms(ms), local_ms) << name;
      const absl::CivilSecond civil = absl::CivilSecond(1970) + ms / 1000;
      ASSERT_EQ(rule.to_utc_ms(ms), absl::ToUnixMillis(zone.At(civil).pre)) << name;
    }
  }
}

TEST(ZoneRule, RefusesOtherTexts) {
  for (const char* const text : {"Mars/Olympus", "../../../etc/passwd", "Europe", "XY1", "XYZ25",
                                 "XYZ1ABC", "XYZ1ABC,M13.1.0,M10.5.0", "XYZ1ABC,J1,J9", "<+01-1"})
    EXPECT_FALSE(zone_rule_of(text).has_value()) << text;
  EXPECT_EQ(zone_rule_of("<+0545>-5:45"), "<+0545>-5:45");
}

}  // namespace
}  // namespace xce
