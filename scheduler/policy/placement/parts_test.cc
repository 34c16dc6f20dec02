// Jobs with several parts. e2e/sim/planning combines them with all other features.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <numeric>
#include <random>

#include "scheduler/policy/placement/selector.h"
#include "scheduler/policy/policy_testutil.h"

namespace xce::sched {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::StartsWith;

void submit(Story* s, JobId id, const std::vector<JobPart>& parts) {
  Job& job = s->options(id, 1, [&parts](JobOptions& options) { options.parts = parts; });
  job.spec.nodes = 0;
  for (const JobPart& part : parts) job.spec.nodes += part.nodes;
  s->tell(id);
}

TEST(Parts, EachHostGetsTheAmountsOfItsPart) {
  Story s;
  s.host("cpu1", 8);
  s.host("gpu1", 8, 1000, {{"gpu:a", 2}});
  s.host("gpu2", 8, 1000, {{"gpu:a", 2}});
  submit(&s, 1, {{1, 3}, {2, 5, 700, {{"gpu", 2}}}});
  ASSERT_THAT(s.round(), ElementsAre(1));
  const Allocation& got = s.jobs[1].allocs;
  EXPECT_THAT(got.hosts(), ElementsAre("cpu1", "gpu1", "gpu2"));
  EXPECT_EQ(got[0].cpus, 3U);
  EXPECT_THAT(got[0].gres, IsEmpty());
  EXPECT_EQ(got[2].cpus, 5U);
  EXPECT_EQ(got[2].memory_mb, 700U);
  EXPECT_THAT(got[2].gres, ElementsAre(Gres{"gpu:a", 2}));
}

TEST(Parts, AnEarlyPartLeavesTheHostThatALaterOneNeeds) {
  Story s;
  s.host("a", 2, 1000, {}, {"ib"});
  s.host("b", 8);
  submit(&s, 1, {{1, 2}, {1, 2, 0, {}, "ib"}});
  ASSERT_THAT(s.round(), ElementsAre(1));
  EXPECT_THAT(s.jobs[1].allocs.hosts(), ElementsAre("b", "a"));
}

TEST(Parts, TheReasonNamesThePart) {
  Story s;
  s.host("a", 4);
  s.host("b", 2);
  s.job(1, 4);
  s.tell();
  s.round();
  submit(&s, 2, {{1, 1}, {1, 3}});
  submit(&s, 3, {{1, 1}, {1, 5}});
  submit(&s, 4, {{1, 3}, {1, 3}});
  EXPECT_THAT(s.round(), IsEmpty());
  EXPECT_THAT(s.reason(2), HasSubstr("3 free cpus; the most available on one host is 0 (part 2)"));
  EXPECT_THAT(s.reason(3), StartsWith("no host suits part 2, which needs 5 cpus"));
  EXPECT_EQ(s.reason(4), "each part needs hosts of its own, and too few hosts suit them");
}

TEST(Parts, AJobWaitsForAPoolOnlyIfEachPartCouldGetHosts) {
  Story s;
  s.host("a", 2);
  Pool pool;
  pool.name = "cloud";
  pool.max_hosts = 2;
  pool.cpus = 4;
  Policy policy;
  policy.kind = PolicyKind::kPool;
  policy.pool = pool;
  s.put(policy);
  submit(&s, 1, {{1, 1}, {2, 4}});
  submit(&s, 2, {{1, 1}, {1, 9}});
  s.job(3, 4).spec.nodes = 3;
  s.tell(3);
  EXPECT_EQ(s.why(1), Why::kResources);
  EXPECT_EQ(s.why(2), Why::kNoHost);
  EXPECT_EQ(s.why(3), Why::kNoHost);
}

TEST(Parts, LimitsApplyToTheSum) {
  Story s;
  s.host("a", 8);
  s.host("b", 8);
  s.queue("default").max_cpus_per_user = 5;
  s.tell_queues();
  submit(&s, 1, {{1, 3}, {1, 3}});
  submit(&s, 2, {{1, 3}, {1, 2}});
  EXPECT_THAT(s.round(), ElementsAre(2));
}

TEST(Parts, TheFirstHostsOfAPartGetTheRemainderOfItsTasks) {
  Story s;
  s.host("a", 2);
  s.host("b", 4);
  s.host("c", 1);
  submit(&s, 1, {{1, 1}, {2, 2, 0, {}, "", 3}});
  ASSERT_THAT(s.round(), ElementsAre(1));
  EXPECT_EQ(s.tasks_of(1), "c:1 b:2 a:1");
}

TEST(Parts, APartUsesItsOwnQueueAndWaitsWhileThatIsStopped) {
  Story s;
  for (const char* const name : {"a", "b", "c"}) s.host(name, 8);
  s.queue("default").hosts = "b,c";
  s.queue("other").hosts = "a";
  s.queue("other").active = false;
  s.tell_queues();
  std::vector<JobPart> parts(2);
  parts[0].queue = "default";
  parts[1].queue = "other";
  submit(&s, 1, parts);
  s.job(2);
  s.tell(2);
  EXPECT_THAT(s.round(), ElementsAre(2));
  EXPECT_EQ(s.why(1), Why::kQueueStopped);
  s.queue("other").active = true;
  s.tell_queues();
  ASSERT_THAT(s.round(), ElementsAre(1));
  EXPECT_EQ(s.jobs[1].allocs.back().host, "a");
}

// Each part fits only the hosts that are at least as large, so there is one solution.
TEST(Parts, AJobCanHave128DifferentParts) {
  Story s;
  std::vector<JobPart> parts;
  std::vector<std::string> hosts;
  for (uint32_t cpus = 1; cpus <= 128; ++cpus) {
    s.host(hosts.emplace_back("n" + std::to_string(cpus)), cpus);
    parts.push_back({1, cpus});
  }
  submit(&s, 1, parts);
  ASSERT_THAT(s.round(), ElementsAre(1));
  EXPECT_EQ(s.jobs[1].allocs.hosts(), hosts);
}

// By part and host; kNoOffer: the host has no room for the part.
using Costs = std::vector<std::vector<int64_t>>;
constexpr int64_t kNoOffer = 9;

int64_t cheapest_by_trying_all(const Demand& asks, const Costs& costs) {
  std::vector<size_t> hosts(costs[0].size());
  std::iota(hosts.begin(), hosts.end(), 0);
  int64_t best = kNoOffer;
  do {
    int64_t cost = 0;
    for (size_t rank = 0; rank < asks.nodes; ++rank)
      cost = std::max(cost, costs[asks.part_of_rank(rank)][hosts[rank]]);
    best = std::min(best, cost);
  } while (std::next_permutation(hosts.begin(), hosts.end()));
  return best;
}

TEST(Parts, TheSelectorIsAsCheapAsAnExhaustiveSearch) {
  constexpr size_t kHosts = 6;
  std::mt19937 random(1);
  Story s;
  for (size_t i = 0; i < kHosts; ++i) s.host(std::to_string(i), 8);
  for (JobId id = 1; id <= 500; ++id) {
    // The number of CPUs tells the supply which part is asking.
    const auto some = [&random] { return static_cast<uint32_t>(1 + random() % 2); };
    submit(&s, id, {{some(), 1}, {some(), 2}, {some(), 3}});
    Costs costs(3, std::vector<int64_t>(kHosts));
    for (std::vector<int64_t>& of_part : costs)
      for (int64_t& cost : of_part) cost = random() % 2 == 0 ? kNoOffer : random() % 4;
    const auto cost_of = [&costs](const HostSlot& host, size_t part) {
      return costs[part][std::stoul(host.name)];
    };
    const Supply supply =
        each_host(s.view.hosts(), 0, [&](const HostSlot& host, const Demand& part) {
          const int64_t cost = cost_of(host, part.need.cpus - 1);
          return Offer{&host, cost == kNoOffer ? 0U : 1U, 0, cost};
        });
    const ClassKey& key = s.view.find(id)->key;
    const Selection found = select_hosts(key, s.view.where(key), supply);
    ASSERT_EQ(found.hosts.empty() ? kNoOffer : found.cost, cheapest_by_trying_all(key, costs))
        << id;
    std::set<std::string> names;
    for (const Share& share : found.hosts) {
      EXPECT_EQ(share.part, key.part_of_rank(names.size()));
      EXPECT_LE(cost_of(*share.host, share.part), found.cost);
      names.insert(share.host->name);
    }
    EXPECT_EQ(names.size(), found.hosts.empty() ? 0 : key.nodes);
  }
}

}  // namespace
}  // namespace xce::sched
