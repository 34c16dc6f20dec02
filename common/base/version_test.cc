#include "common/base/version.h"

#include <gtest/gtest.h>

namespace xce {
namespace {

TEST(Version, IsMadeOfTheFirstTwoNumbersOfARelease) {
  EXPECT_EQ(version_of("0.2.0"), 2);
  EXPECT_EQ(version_of("0.2.17"), 2);
  EXPECT_EQ(version_of("0.10.0"), 10);
  EXPECT_EQ(version_of("1.0.0"), 100);
  EXPECT_EQ(version_of("12.34.5"), 1234);
  for (const char* none : {"", "1", "0.2", "a.b.c", "0.2.0.1", "0.100.0", "700.0.0", "-1.2.3"})
    EXPECT_EQ(version_of(none), 0) << none;
  EXPECT_EQ(version_text(2), "0.2");
  EXPECT_EQ(version_text(1234), "12.34");
}

TEST(Version, OfThisProgramIsARelease) { EXPECT_GE(own_version(), kFirstVersion) << kRelease; }

}  // namespace
}  // namespace xce
