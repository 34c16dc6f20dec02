#include "submission/slurm/kv_tags.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace xce::slurm {
namespace {

TEST(KvTags, NestedValuesGetDottedKeys) {
  const auto tags = tags_of_kv(R"({"a": {"b": 1}, "c": ["x", true], "d": null})");
  ASSERT_TRUE(tags.ok()) << tags.status();
  EXPECT_EQ(*tags, (std::vector<std::string>{"a.b=1", "c.0=x", "c.1=true", "d="}));
}

TEST(KvTags, RefusesWhatIsNotASmallObject) {
  const std::string deep = R"({"a":)" + std::string(50, '[') + std::string(50, ']') + "}";
  for (const std::string& text :
       {std::string("run=7"), std::string("[1]"), deep, R"({"a":")" + std::string(300, 'x') + "\"}",
        std::string(1 << 20, '[')}) {
    EXPECT_TRUE(absl::IsInvalidArgument(tags_of_kv(text).status())) << text.substr(0, 20);
  }
}

}  // namespace
}  // namespace xce::slurm
