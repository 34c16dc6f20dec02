#include "submission/slurm/release.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

namespace xce::slurm {
namespace {

TEST(Release, IsNamedByYearAndMonth) {
  EXPECT_EQ(version_text(Release()), "24.11.5");
  EXPECT_EQ(version_text(release_named("26.11").value()), "26.11.2");
  for (const char* name : {"", "22.05", "24.05", "24.1", "24.12", "24.11.5", "latest"}) {
    EXPECT_THAT(std::string(release_named(name).status().message()),
                testing::EndsWith("one of 24.11, 25.05, 25.11, 26.05, 26.11"));
  }
}

TEST(Release, AnyVersionHasANearestOne) {
  EXPECT_EQ(nearest_release("25.11.4-1")->number(), 2511);
  EXPECT_EQ(nearest_release("20.11.9")->number(), 2411);
  EXPECT_EQ(nearest_release("31.05")->number(), 2611);
  EXPECT_FALSE(nearest_release(""));
  EXPECT_FALSE(nearest_release("error"));
}

TEST(Release, AStoredOneThatIsTooOldMeansTheDefault) {
  for (const char* stored : {"", "22.05", "23.11"}) {
    EXPECT_EQ(release_name(release_of_setting(stored)), "24.11") << stored;
  }
  EXPECT_EQ(release_name(release_of_setting("25.05")), "25.05");
}

}  // namespace
}  // namespace xce::slurm
