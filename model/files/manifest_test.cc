#include "model/files/manifest.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

namespace xce::files {
namespace {

using ::testing::HasSubstr;

Entry file(const std::string& path, uint64_t size = 1) {
  return {Entry::kFile, size, std::string(64, 'a'), path};
}

bool is_accepted(const Manifest& manifest) {
  return decode_manifest(encode_manifest(manifest)).ok();
}

TEST(Manifest, KeepsAnyName) {
  const std::string bytes =
      encode_manifest({file("..a"), file("a b/\n\xff"), {Entry::kLink, 0, "/data", "link"}});
  EXPECT_EQ(encode_manifest(decode_manifest(bytes).value()), bytes);
  EXPECT_TRUE(is_accepted({}));
}

TEST(Manifest, RefusesPathsThatLeaveTheSnapshot) {
  for (const char* path : {"", "/a", "..", "../a", "a/../../b", "a//b", "a/", "./a"})
    EXPECT_FALSE(is_accepted({file(path)})) << path;
  const Entry link{Entry::kLink, 0, "/tmp", "a"};
  EXPECT_FALSE(is_accepted({link, file("a.txt"), file("a/b/c")}));
  EXPECT_FALSE(is_accepted({link, file("a")}));
  EXPECT_FALSE(is_accepted({file("a/b"), link}));
  EXPECT_FALSE(is_accepted({{Entry::kFile, 1, "../../secret", "a"}}));
}

TEST(Manifest, SizeRefusalNamesTheLargestPart) {
  const Manifest manifest = {file("big", 1500), file("data/1", 1024), file("data/2", 1024)};
  EXPECT_TRUE(check_size(manifest, 3548).ok());
  EXPECT_THAT(std::string(check_size(manifest, 3547).message()),
              HasSubstr("the largest part is data with 2.0 KiB"));
}

}  // namespace
}  // namespace xce::files
