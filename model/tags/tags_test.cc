#include "model/tags/tags.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "model/codes/tags.h"
#include "model/types/command.h"

namespace xce {
namespace {

using Texts = std::vector<std::string>;

TEST(Tags, AListIsSplitOnlyBeforeAKey) {
  EXPECT_EQ(split_tags("run=rna7,stage=align"), (Texts{"run=rna7", "stage=align"}));
  EXPECT_EQ(split_tags("note=a, b,c,run=7"), (Texts{"note=a, b,c", "run=7"}));
  EXPECT_EQ(split_tags("urgent,paper"), (Texts{"urgent", "paper"}));
}

TEST(Tags, NumberAndSizeAreBounded) {
  EXPECT_TRUE(check_tags(Texts(kMaxTags, "a=" + std::string(kMaxTagValueBytes, 'x'))).empty());
  EXPECT_TRUE(check_tags(Texts(kMaxTags + 1, "a=b")).is(code::kTooManyTags));
  for (const std::string& key : Texts{"", "a b", std::string(kMaxTagKeyBytes + 1, 'k')}) {
    EXPECT_TRUE(check_tags({key + "=1"}).is(code::kInvalidTagKey)) << key;
  }
  for (const std::string& value :
       Texts{"a\nb", std::string(1, '\0'), "\xff", std::string(kMaxTagValueBytes + 1, 'x')}) {
    EXPECT_TRUE(check_tags({"a=" + value}).is(code::kInvalidTagValue)) << value;
  }
}

TEST(Tags, AJobsOwnValueWinsAndAFilterNeedsAllItsTags) {
  Job job;
  add_default_tags({"stage=align", "urgent"}, &job.spec);
  add_default_tags({"stage=submit", "run=rna7"}, &job.spec);
  EXPECT_EQ(job.spec.options->tags, (Texts{"run=rna7", "stage=align", "urgent="}));
  const auto is_found = [&job](const Texts& tags) {
    JobFilter filter;
    filter.tags = tags;
    return matches(job, filter);
  };
  EXPECT_TRUE(is_found({"run=rna7", "stage", "urgent"}));
  EXPECT_FALSE(is_found({"run=rna7", "stage=call"}));
  EXPECT_FALSE(is_found({"run=rna"}));
  EXPECT_FALSE(is_found({"ru"}));
}

}  // namespace
}  // namespace xce
