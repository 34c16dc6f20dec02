#include "common/base/check.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace xce {
namespace {

using ::testing::ElementsAre;
using ::testing::EndsWith;
using ::testing::MatchesRegex;

std::vector<std::string>& logged_checks() {
  static std::vector<std::string> lines;
  return lines;
}

void require_negative(int number) { XCE_CHECK(number < 0); }

// Fails if the build no longer sets the variable for tests.
TEST(CheckDeathTest, AbortsInTests) {
  EXPECT_DEATH(require_negative(1), "internal check failed: .*check_test.cc:[0-9]+: number < 0");
}

TEST(CheckDeathTest, AnAbortNamesItsCause) {
  EXPECT_DEATH(abort_because("no memory"), "fatal: no memory");
}

TEST(Check, LogsFewLinesAndContinuesInProduction) {
  set_abort_on_failed_check(false);
  set_check_logger([](const char* line) { logged_checks().emplace_back(line); });
  require_negative(-1);
  EXPECT_STREQ(first_failed_check(), "");
  for (int i = 0; i < 999; ++i) require_negative(i);
  XCE_CHECK(logged_checks().empty());
  set_abort_on_failed_check(true);
  EXPECT_THAT(logged_checks(),
              ElementsAre(EndsWith("number < 0"), EndsWith("number < 0 (10 times)"),
                          EndsWith("number < 0 (100 times)"), EndsWith("empty()")));
  EXPECT_THAT(first_failed_check(), MatchesRegex(".*check_test.cc:[0-9]+: number < 0"));
}

}  // namespace
}  // namespace xce
