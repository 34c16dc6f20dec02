#include "common/base/json_depth.h"

#include <gtest/gtest.h>

namespace xce {
namespace {

TEST(JsonDepth, CountsListsAndObjectsInsideEachOther) {
  EXPECT_FALSE(is_json_deeper_than(R"([{"a": 1}, {"b": 2}, []])", 2));
  EXPECT_TRUE(is_json_deeper_than(R"([{"a": [1]}])", 2));
  EXPECT_TRUE(is_json_deeper_than("]]][[[", 2));
}

TEST(JsonDepth, IgnoresBracketsInStrings) {
  EXPECT_FALSE(is_json_deeper_than(R"(["[[[", "\"{{{"])", 1));
  EXPECT_TRUE(is_json_deeper_than(R"(["]]]", "\\", [1]])", 1));
}

}  // namespace
}  // namespace xce
