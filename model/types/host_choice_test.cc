#include "model/types/host_choice.h"

#include <gtest/gtest.h>

namespace xce {
namespace {

HostAttrs host(const char* name, std::vector<std::string> features = {}) {
  HostAttrs attrs;
  attrs.name = name;
  attrs.features = std::move(features);
  return attrs;
}

bool has(const char* rule, std::vector<std::string> features, size_t way = 0) {
  return FeatureRule::parse(rule).value().allows(features, way);
}

TEST(FeatureRule, AndOrAndBrackets) {
  EXPECT_TRUE(has("", {}));
  EXPECT_TRUE(has("intel&(ib|opa)", {"opa", "intel"}));
  EXPECT_FALSE(has("intel&(ib|opa)", {"intel"}));
  EXPECT_FALSE(has("intel&(ib|opa)", {"ib", "opa"}));
  EXPECT_TRUE(has("amd|intel&ib", {"amd"}));  // & binds closer
  EXPECT_FALSE(has("rack1", {"rack10"}));
}

TEST(FeatureRule, BracketsAskForTheSameOnAllHosts) {
  const FeatureRule rule = FeatureRule::parse("big&[rack1|rack2]&[a|b|c]").value();
  ASSERT_EQ(rule.ways(), 6u);
  size_t ways = 0;
  for (size_t way = 0; way < rule.ways(); ++way)
    ways += rule.allows({"big", "rack2", "a", "b"}, way);
  EXPECT_EQ(ways, 2u);  // rack2 and a, rack2 and b
  EXPECT_EQ(FeatureRule::parse("[rack1]").value().ways(), 1u);
}

TEST(FeatureRule, WhatIsWrongIsTold) {
  const std::string deep(100, '(');
  for (const char* text : {"a&", "|a", "(a", "a)", "[a|b", "a b", "rack*2", "a,b", "()", "&&",
                           "[a|b|c|d|e|f|g|h|i]&[a|b|c|d|e|f|g|h|i]", deep.c_str()})
    EXPECT_FALSE(FeatureRule::parse(text).ok()) << text;
}

TEST(HostChoice, ByNameFeatureAndQueue) {
  JobSpec spec;
  Queue queue;
  EXPECT_TRUE(HostChoice::of(spec, queue).value().allows(host("n1")));
  JobOptions options;
  options.features = "[x|y]";
  options.refused_hosts = "n[3-4]";
  options.wanted_hosts = "n2";
  spec.options = options;
  queue.hosts = "n[1-3]";
  const HostChoice choice = HostChoice::of(spec, queue).value();
  EXPECT_TRUE(choice.allows(host("n1", {"y"})));
  EXPECT_FALSE(choice.allows(host("n1", {"y"}), 0));
  EXPECT_FALSE(choice.allows(host("n1")));
  EXPECT_FALSE(choice.allows(host("n3", {"x"})));
  EXPECT_FALSE(choice.allows(host("n5", {"x"})));
  EXPECT_TRUE(choice.wanted().contains("n2"));
}

TEST(HostChoice, TheErrorBeginsWithTheField) {
  JobSpec spec;
  JobOptions options;
  options.refused_hosts = "n[";
  spec.options = options;
  EXPECT_EQ(HostChoice::of(spec, Queue()).status().message().substr(0, 14), "refused_hosts:");
}

TEST(IsKindOf, ATypeIsOfItsKind) {
  EXPECT_TRUE(is_kind_of("gpu:h100", "gpu"));
  EXPECT_TRUE(is_kind_of("gpu", "gpu"));
  EXPECT_FALSE(is_kind_of("gpu", "gpu:h100"));
  EXPECT_FALSE(is_kind_of("gpus", "gpu"));
}

}  // namespace
}  // namespace xce
