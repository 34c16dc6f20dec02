#include "common/calendar/calendar.h"

#include <gtest/gtest.h>

namespace xce {
namespace {

// From Thursday, 24 December 2026, 18:30.
std::string next(const char* text) {
  const auto calendar = Calendar::parse(text);
  return calendar.ok()
             ? absl::FormatCivilTime(calendar->next(absl::CivilMinute(2026, 12, 24, 18, 30)))
             : "refused";
}

TEST(Calendar, MeansWhatACrontabMeans) {
  EXPECT_EQ(next("* * * * *"), "2026-12-24T18:30");
  EXPECT_EQ(next("*/20 * * * *"), "2026-12-24T18:40");
  EXPECT_EQ(next("5/20 * * * *"), "2026-12-24T18:45");
  EXPECT_EQ(next("0 3 * * Mon-Wed"), "2026-12-28T03:00");
  EXPECT_EQ(next("0 3,17 * * 0"), "2026-12-27T03:00");
  EXPECT_EQ(next("0 3 * * 7"), "2026-12-27T03:00");
  EXPECT_EQ(next("0 0 1 * sat"), "2026-12-26T00:00") << "day or weekday";
  EXPECT_EQ(next("0 0 */2 * sat"), "2027-01-09T00:00") << "with a star: both";
  EXPECT_EQ(next("0 0 29 feb *"), "2028-02-29T00:00");
  EXPECT_EQ(next("@monthly"), "2027-01-01T00:00");
}

TEST(Calendar, RefusesWhatIsNoneOrNeverComes) {
  for (const char* text :
       {"", "daily", "* * * *", "60 * * * *", "*/0 * * * *", "5-1 * * * *", "1, * * * *",
        "* * 0 * *", "0 0 30 2 *", "1/2147483647 * * * *", "* * * anf *"})
    EXPECT_EQ(next(text), "refused") << text;
}

}  // namespace
}  // namespace xce
