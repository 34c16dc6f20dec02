#include <gtest/gtest.h>

#include "model/meanings/base_release.h"
#include "model/meanings/file_patterns.h"
#include "model/meanings/kept_meanings.h"

namespace xce {
namespace {

TEST(BaseSetting, HasOneNameForEachValue) {
  for (const char* name : {"0.4", "0.5", "0.6", "0.4+0.5", "0.5+0.4", "0.6+0.5"})
    EXPECT_EQ(text_of(base_setting_named(name).value_or(BaseSetting())), name);
  for (const char* name : {"", "0.3", "0.7", "0.6+0.4", "0.6+0.6", "0.6+", "+0.5", "0.6.0"})
    EXPECT_FALSE(base_setting_named(name)) << name;
}

TEST(KeptMeanings, HaveTheirStoredValues) {
  EXPECT_EQ(meanings_to_keep(BaseRelease::k06, false), 0);
  EXPECT_EQ(meanings_to_keep(BaseRelease::kUnset, false), 0);
  EXPECT_EQ(meanings_to_keep(BaseRelease::k05, true), 0x0f);
  EXPECT_EQ(meanings_to_keep(BaseRelease::k04, true), 0x0f);
  EXPECT_EQ(meanings_to_keep(BaseRelease::k04, false), 0x9f);
  EXPECT_EQ(meanings_of_earlier_job(BaseRelease::k06), 0);
  EXPECT_EQ(meanings_of_earlier_job(BaseRelease::k05), 0x6f);
}

TEST(SlurmPatterns, AreEscapedOnlyOnce) {
  EXPECT_EQ(escape_slurm_patterns("%b%3r-%j-%%r%%%b%"), "%%b%%3r-%j-%%r%%%%b%");
  EXPECT_EQ(escape_slurm_patterns("%%b%%3r"), "%%b%%3r");
}

}  // namespace
}  // namespace xce
