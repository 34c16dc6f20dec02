#include "submission/slurm/when.h"

#include <gtest/gtest.h>
#include <time.h>

#include <cstdlib>
#include <string>

namespace xce::slurm {
namespace {

class When : public testing::Test {
 protected:
  When() {
    ::setenv("TZ", "UTC", 1);
    ::tzset();
  }
  // On Tuesday, 1 December 2026, at 13:20.
  static std::string at(const char* text, bool ahead = false) {
    const auto ms = parse_when(text, 1796131200000, ahead);
    if (!ms.ok()) return "wrong";
    const time_t seconds = *ms / 1000;
    char out[32];
    ::strftime(out, sizeof out, "%F %T", ::gmtime(&seconds));
    return out;
  }
};

TEST_F(When, ADistanceFromNowHasAUnitOrIsInSeconds) {
  EXPECT_EQ(at("now"), "2026-12-01 13:20:00");
  EXPECT_EQ(at("now+60"), "2026-12-01 13:21:00");
  EXPECT_EQ(at("now+1hour"), "2026-12-01 14:20:00");
  EXPECT_EQ(at("now + 2 days"), "2026-12-03 13:20:00");
  EXPECT_EQ(at("now-1hour"), "2026-12-01 12:20:00");
  EXPECT_EQ(at("now+1fortnight"), "wrong");
}

TEST_F(When, DaysAndClocksMayBeTogetherOrAlone) {
  EXPECT_EQ(at("16:00"), "2026-12-01 16:00:00");
  EXPECT_EQ(at("4:30pm"), "2026-12-01 16:30:00");
  EXPECT_EQ(at("12am"), "2026-12-01 00:00:00");
  EXPECT_EQ(at("tomorrow"), "2026-12-02 00:00:00");
  EXPECT_EQ(at("2027-01-20"), "2027-01-20 00:00:00");
  EXPECT_EQ(at("2027-01-20T12:34"), "2027-01-20 12:34:00");
  EXPECT_EQ(at("2027-01-20T12:34:56"), "2027-01-20 12:34:56");
  EXPECT_EQ(at("01/20/27-12:34"), "2027-01-20 12:34:00");
  EXPECT_EQ(at("012027"), "2027-01-20 00:00:00");
}

TEST_F(When, AnyDayAndAnyClockMayBeJoinedByADashOrATOrABlank) {
  for (const std::string day : {"2026-12-01", "12/01/26", "12.01", "1201", "120126", "today"})
    for (const std::string clock : {"16:00", "4:00:00 PM", "4pm", "teatime"})
      for (const char* const between : {"-", "T", " "}) {
        const std::string text = day + between + clock;
        EXPECT_EQ(at(text.c_str()), "2026-12-01 16:00:00") << text;
      }
  EXPECT_EQ(at("1970-01-01-00:00:01"), "1970-01-01 00:00:01");
  EXPECT_EQ(at("elevenses-tomorrow"), "2026-12-02 11:00:00");
  EXPECT_EQ(at("12:30-11/29"), "2026-11-29 12:30:00");
}

TEST_F(When, AnOffsetFromUtcReplacesTheTimeZone) {
  ::setenv("TZ", "LOC-5", 1);
  ::tzset();
  EXPECT_EQ(at("2026-12-29T01:11:41"), "2026-12-28 20:11:41");
  EXPECT_EQ(at("2026-12-29T01:11:41-08:00"), "2026-12-29 09:11:41");
  EXPECT_EQ(at("2026-12-29T01:11+0530"), "2026-12-28 19:41:00");
  EXPECT_EQ(at("2026-12-29T01:11:41Z"), "2026-12-29 01:11:41");
  EXPECT_EQ(at("uts1796131200"), "2026-12-01 13:20:00");
  for (const char* text : {"2026-12-29T01:11+24:00", "2026-12-29T01:11+", "12:00Z", "uts"})
    EXPECT_EQ(at(text), "wrong") << text;
}

TEST_F(When, ALaterMonthWithoutAYearIsLastYearsWhenLookingBack) {
  constexpr int64_t kNewYear2027Ms = 1798761600000, kDayMs = 86400000;
  EXPECT_EQ(parse_when("12/31", kNewYear2027Ms).value_or(0), kNewYear2027Ms - kDayMs);
  EXPECT_EQ(parse_when("01/02", kNewYear2027Ms).value_or(0), kNewYear2027Ms + kDayMs);
}

TEST_F(When, WhatHasPassedIsTheNextOneOnlyWhenLookingAhead) {
  EXPECT_EQ(at("9:00"), "2026-12-01 09:00:00");
  EXPECT_EQ(at("9:00", true), "2026-12-02 09:00:00");
  EXPECT_EQ(at("01/20"), "2026-01-20 00:00:00");
  EXPECT_EQ(at("01/20", true), "2027-01-20 00:00:00");
}

TEST_F(When, ALongTextIsRefusedUnread) {
  EXPECT_NE(at((std::string(252, ' ') + "noon").c_str()), "wrong");
  EXPECT_EQ(at((std::string(253, ' ') + "noon").c_str()), "wrong");
}

TEST_F(When, NonsenseIsRefused) {
  for (const char* text : {"", " ", "whenever", "25:00", "13:60", "2027-13-01", "1:2:3:4", "13pm",
                           "16:00 17:00", "now+", "now+99999999999999999999", "2027-01-20T"})
    EXPECT_EQ(at(text), "wrong") << text;
}

}  // namespace
}  // namespace xce::slurm
