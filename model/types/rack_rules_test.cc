#include "model/types/rack_rules.h"

#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <vector>

namespace xce {
namespace {

TEST(RackRules, ALocationIsABoundedPathOfNames) {
  for (const char* const valid : {"r1", "spine1/rack7", "7b2c-11ef.32766", "a/b/c/d/e/f/g/h"})
    EXPECT_TRUE(is_valid_location(valid)) << valid;
  for (const char* const invalid : {"", "/", "a/", "/a", "a//b", "a b", "a/b/c/d/e/f/g/h/i"})
    EXPECT_FALSE(is_valid_location(invalid)) << invalid;
  EXPECT_FALSE(is_valid_location(std::string(kMaxLocationBytes + 1, 'a')));
}

TEST(RackRules, NetworkOrderIsTotalAndKeepsGroupsTogether) {
  const std::vector<std::string_view> ordered = {"",       "s01/r9", "s1",    "s1/r2", "s1/r10",
                                                 "s1-b/r", "s2/r1",  "s10/r", "sa"};
  for (size_t a = 0; a < ordered.size(); ++a) {
    for (size_t b = 0; b < ordered.size(); ++b)
      EXPECT_EQ(precedes_in_network(ordered[a], ordered[b]), a < b)
          << ordered[a] << " and " << ordered[b];
  }
}

TEST(RackRules, ARangeOfHostsMustIncludeAMultipleOfTheSegment) {
  JobOptions options;
  options.segment = 4;
  EXPECT_TRUE(check_rack_options(options, 3, 3).empty());
  EXPECT_TRUE(check_rack_options(options, 5, 8).empty());
  EXPECT_FALSE(check_rack_options(options, 5, 7).empty());
}

}  // namespace
}  // namespace xce
