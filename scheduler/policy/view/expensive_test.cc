// Valid but expensive requests and settings in a view of 10,000 hosts.
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "model/wire/testing/expensive_texts.h"
#include "scheduler/policy/policy_testutil.h"

namespace xce::sched {
namespace {

constexpr size_t kManyHosts = 10'000, kLongestText = 4096;

void add_many_hosts(Story* story) {
  for (size_t i = 1; i <= kManyHosts; ++i)
    story->host(absl::StrCat("n", i), 4, 1000, {}, {"a", absl::StrCat("f", i % 64)});
}

// What it costs to find the hosts that the job may use.
template <typename Ask>
size_t looks_to_judge(Story* story, JobId id, const Ask& ask) {
  story->options(id, 1, ask);
  story->tell(id);
  size_t looks = 0;
  story->view.where(story->view.find(id)->key, &looks);
  return looks;
}

TEST(ExpensiveRequests, AFeatureRuleIsEvaluatedOncePerKindOfHost) {
  Story story;
  add_many_hosts(&story);
  JobId id = 0;
  for (const std::string& rule : wire::expensive_feature_rules(kLongestText)) {
    const auto ask = [&](JobOptions& o) { o.features = o.preferred_features = rule; };
    EXPECT_LE(looks_to_judge(&story, ++id, ask), 800'000U) << id;
  }
}

TEST(ExpensiveRequests, AlternativesThatAllowTheSameHostsAreSearchedOnce) {
  Story story;
  add_many_hosts(&story);
  JobId id = 0;
  for (const auto& [rule, ways] :
       {std::pair<std::string, size_t>{"[a|a|a|z]&[a|a|a|a]", 1}, {"[f1|z|f2|f1]", 2}}) {
    looks_to_judge(&story, ++id, [text = rule](JobOptions& o) { o.features = text; });
    EXPECT_EQ(story.view.where(story.view.find(id)->key).ways(), ways) << rule;
  }
}

TEST(ExpensiveRequests, ARoundCountsTheCostOfHostListsAndStillStartsTheJobs) {
  Story story;
  add_many_hosts(&story);
  const size_t plain = looks_to_judge(&story, 1, [](JobOptions& o) { o.refused_hosts = "n1"; });
  JobId id = 1;
  size_t last = 0;
  for (const std::string& list : wire::expensive_host_lists(kLongestText, "n"))
    last = looks_to_judge(&story, ++id, [&](JobOptions& o) { o.refused_hosts = list; });
  EXPECT_GT(last, 10 * plain);
  story.queue("default");
  story.tell_queues();
  size_t started = 0;
  for (JobId round = 0; round < id; ++round) started += story.round().size();
  EXPECT_GE(started, id - 3);  // the others exclude all hosts, or may
}

// Ranking all QOS for each new one would take hours, and recursion would overflow the stack.
TEST(ExpensiveSettings, ALongChainOfQosIsRankedOnce) {
  constexpr int64_t kLength = 50'000;
  Story story;
  for (int64_t i = 0; i < kLength; ++i) {
    Policy policy;
    policy.kind = PolicyKind::kQos;
    policy.qos.name = absl::StrCat("q", i);
    if (i + 1 < kLength) policy.qos.preempts = {absl::StrCat("q", i + 1)};
    story.put(std::move(policy));
  }
  story.options(1, 1, [](JobOptions& o) { o.qos = "q0"; });
  story.tell();
  const ClassKey& key = story.view.find(1)->key;
  EXPECT_EQ(story.view.precedence(key.queue, key.qos).negated_qos_height, 1 - kLength);
}

}  // namespace
}  // namespace xce::sched
