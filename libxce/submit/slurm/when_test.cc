#include "libxce/submit/slurm/when.h"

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
