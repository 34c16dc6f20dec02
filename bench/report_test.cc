#include "bench/report.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

namespace xce::bench {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

TEST(Report, ShowsEachRowWhenItIsAdded) {
  std::string shown;
  Report report("The title", [&](const std::string& lines) { shown += lines; });
  EXPECT_EQ(shown, "");

  report.add({"first", "the first row", 12, "ms"});
  EXPECT_THAT(shown, AllOf(HasSubstr("The title"), HasSubstr("12.0 ms")));

  shown.clear();
  report.skip("second", "the second row", "not installed");
  EXPECT_THAT(shown, AllOf(HasSubstr("not installed"), Not(HasSubstr("The title"))));
}

}  // namespace
}  // namespace xce::bench
