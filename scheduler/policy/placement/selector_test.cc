// Racks, through whole rounds. Small generated clusters are compared with an exhaustive search.
#include "scheduler/policy/placement/selector.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "scheduler/policy/explain/estimate.h"
#include "scheduler/policy/policy_testutil.h"

namespace xce::sched {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::StartsWith;

using Locations = std::vector<std::string_view>;

// Hosts n1, n2 and so on, with one CPU each.
class RackedCluster : public Story {
 public:
  std::map<std::string, std::string> locations;  // by host

  RackedCluster() {
    queue("default");
    queue("low").priority = -1;
    queue("low").preemptible = true;
    tell_queues();
  }

  // A job of ten minutes runs on each of the first `busy` hosts.
  void add_rack(const std::string& location, uint32_t hosts, uint32_t busy) {
    for (uint32_t i = 0; i < hosts; ++i) {
      const std::string name = absl::StrCat("n", locations.size() + 1);
      locations[name] = location;
      set_state(name, HostState::kUp);
      if (i >= busy) continue;
      Job& filler = job(1000 + locations.size());
      filler.spec.time_limit_s = 600;
      accept(Dispatch{filler.id, 1, {Alloc{name, 1}}});
    }
  }

  void set_state(const std::string& name, HostState state) {
    Host record;
    record.attrs.name = name;
    record.attrs.cpus = 1;
    record.attrs.features = {name};
    record.location = locations.at(name);
    record.state = state;
    record.modify_index = ++revision;
    view.put_host(record);
  }

  void set_block_sizes(std::vector<uint32_t> sizes) {
    Policy policy;
    policy.kind = PolicyKind::kTopology;
    policy.topology = Topology{{}, std::move(sizes)};
    put(policy);
  }

  void submit(JobId id, uint32_t hosts, const JobOptions& wishes = {}) {
    Job& added = job(id);
    added.spec.nodes = hosts;
    added.spec.time_limit_s = 60;
    added.spec.options = wishes;
    tell(id);
  }

  // Submits an expedited job whose last attempt has lost the hosts that are not `kept`.
  void requeue(JobId id, const std::string& last, const std::string& kept,
               const JobOptions& wishes = {}) {
    const std::vector<std::string> hosts = HostNames::parse(last)->expand(100);
    for (const std::string& name : hosts) {
      if (!HostNames::parse(kept)->contains(name)) set_state(name, HostState::kUnreachable);
    }
    submit(id, hosts.size(), wishes);
    Recovery recovery;
    recovery.expedite = true;
    AttemptLog log;
    log.kept_hosts = kept;
    Attempt& attempt = log.earlier.emplace_back();
    attempt.stop = StopCause::kHostLost;
    attempt.hosts = last;
    attempt.host_count = hosts.size();
    attempt.end_ms = now_ms;
    jobs[id].attempt = 1;
    jobs[id].spec.recovery = std::move(recovery);
    jobs[id].attempts = std::move(log);
    tell(id);
  }

  std::string hosts_of(JobId id) { return fold(jobs[id].allocs.hosts()); }
  Locations locations_of(JobId id) {
    Locations all;
    for (const Alloc& alloc : jobs[id].allocs) all.emplace_back(locations.at(alloc.host));
    return all;
  }
};

// The number of racks, and the level of their lowest common group.
using Tightness = std::pair<size_t, uint32_t>;

Tightness tightness_of(const Locations& hosts) {
  uint32_t level = 0;
  const auto is_outside = [&](std::string_view host) {
    return group_of(host, level) != group_of(hosts.front(), level);
  };
  while (std::any_of(hosts.begin(), hosts.end(), is_outside)) ++level;
  return {std::set(hosts.begin(), hosts.end()).size(), level};
}

// A cluster of up to six racks, and one job.
struct RackCase {
  explicit RackCase(uint32_t seed) : random(seed) {
    const uint32_t size = 2 + below(3);
    for (uint32_t rack = 0, racks = 2 + below(5); rack < racks; ++rack) {
      // By name, r10 would come before r8.
      const std::string location = absl::StrCat("s", rack / 2, "/r", rack + 8);
      const uint32_t busy = below(2) * below(size + 1);
      cluster.add_rack(location, size, busy);
      free.push_back({location, size - busy, busy == 0});
    }
    if (below(2) == 0) block_sizes = {size};
    if (!block_sizes.empty() && below(2) == 0) block_sizes.push_back(2 * size);
    cluster.set_block_sizes(block_sizes);
    hosts = 1 + below(3 * size);
    if (below(2) == 0) {
      options.segment = 1 + below(size);
      if (hosts > options.segment) hosts -= hosts % options.segment;
      options.spread_segments = below(3) == 0;
      options.consolidate_segments = below(3) == 0;
    }
    if (below(4) == 0) options.max_racks = 1 + below(3);
    options.exclusive_racks = below(5) == 0;
  }

  uint32_t below(uint32_t end) { return random() % end; }
  RackRules rules_for(size_t count) const {
    return rack_rules_for(options, count, options.max_racks, block_sizes);
  }

  // Tries every number of hosts in each rack from `first` on.
  std::optional<Tightness> tightest(size_t first = 0, Locations taken = {}) const {
    if (taken.size() == hosts) {
      return meets(rules_for(hosts), taken) ? std::optional(tightness_of(taken)) : std::nullopt;
    }
    if (first == free.size()) return std::nullopt;
    const FreeHosts& rack = free[first];
    std::optional<Tightness> best = tightest(first + 1, taken);
    if (options.exclusive_racks && !rack.idle) return best;
    for (uint32_t i = 0; i < rack.count && taken.size() < hosts; ++i) {
      taken.emplace_back(rack.location);
      const std::optional<Tightness> found = tightest(first + 1, taken);
      if (found && (!best || *found < *best)) best = found;
    }
    return best;
  }

  struct FreeHosts {
    std::string location;
    uint32_t count;
    bool idle;
  };
  std::mt19937 random;
  RackedCluster cluster;
  std::vector<FreeHosts> free;
  std::vector<uint32_t> block_sizes;
  uint32_t hosts = 0;
  JobOptions options;
};

class InRacks : public testing::TestWithParam<Backfill> {
 protected:
  InRacks() { limits.backfill = GetParam(); }

  RackedCluster c;
  PassOptions limits;
};

TEST_P(InRacks, AJobStartsIfAnyPlacementMeetsItsRulesAndGetsTheTightest) {
  size_t waited = 0;
  for (uint32_t seed = 0; seed < 600; ++seed) {
    SCOPED_TRACE(seed);
    RackCase test(seed);
    test.cluster.submit(1, test.hosts, test.options);
    const std::optional<Tightness> best = test.tightest();
    ASSERT_EQ(test.cluster.round(limits).size(), best ? 1U : 0U);
    if (!best) {
      ++waited;
      ASSERT_NE(test.cluster.reason(1), "");
      continue;
    }
    const Locations got = test.cluster.locations_of(1);
    ASSERT_TRUE(meets(test.rules_for(test.hosts), got));
    const bool fills_gaps = test.options.segment != 0 && !test.block_sizes.empty() &&
                            test.options.max_racks == 0 && !test.options.spread_segments;
    ASSERT_TRUE(fills_gaps || tightness_of(got) == *best);
    const std::vector<std::string> names = test.cluster.jobs[1].allocs.hosts();
    ASSERT_TRUE(std::is_sorted(names.begin(), names.end(), NetworkOrder()));
  }
  EXPECT_THAT(waited, testing::AllOf(testing::Gt(100U), testing::Lt(400U)));
}

TEST_P(InRacks, TasksAndRangesOfHostsMeetTheRulesToo) {
  for (uint32_t seed = 0; seed < 400; ++seed) {
    SCOPED_TRACE(seed);
    RackCase test(seed);
    const bool is_range = seed % 2 == 0;
    if (is_range) test.options.max_nodes = test.hosts + test.below(6);
    if (!is_range) test.options.tasks = test.hosts;
    test.cluster.submit(1, is_range ? test.hosts : 1, test.options);
    if (test.cluster.round(limits).empty()) {
      ASSERT_FALSE(test.tightest());
      continue;
    }
    const Locations got = test.cluster.locations_of(1);
    ASSERT_GE(got.size(), test.hosts);
    ASSERT_TRUE(meets(test.rules_for(got.size()), got));
  }
}

TEST_P(InRacks, AJobStartsWhenItsEstimateSaidAlthoughSmallJobsKeepComing) {
  for (uint32_t seed = 0; seed < 150; ++seed) {
    SCOPED_TRACE(seed);
    RackCase test(seed);
    RackedCluster& cluster = test.cluster;
    cluster.submit(1, test.hosts, test.options);
    const std::vector<Estimate> estimates =
        estimate_starts(gather_outlook(cluster.view, cluster.now_ms, {}), {});
    if (estimates.empty()) continue;  // it can never run
    for (JobId id = 2; id < 30; ++id) {
      cluster.job(id).spec.time_limit_s = 5000;
      cluster.tell(id);
    }
    cluster.round(limits);
    if (cluster.jobs[1].allocs.empty()) {
      cluster.now_ms += 600'000;
      for (JobId id = 1001; id <= 1000 + cluster.locations.size(); ++id) {
        if (cluster.jobs.count(id) != 0) cluster.end(id);
      }
      cluster.round(limits);
    }
    ASSERT_EQ(cluster.jobs[1].start_ms, estimates[0].start_ms);
  }
}

TEST_P(InRacks, PreemptionMakesRoomThatTheJobCanUse) {
  size_t preempted = 0;
  for (uint32_t seed = 0; seed < 200; ++seed) {
    SCOPED_TRACE(seed);
    RackCase test(seed);
    RackedCluster& cluster = test.cluster;
    for (auto& [id, job] : cluster.jobs) job.spec.queue = "low";
    cluster.tell();
    cluster.submit(1, test.hosts, test.options);
    const Plan result = run_pass(&cluster.view, cluster.now_ms, limits);
    if (result.evictions.empty()) continue;
    ++preempted;
    ASSERT_FALSE(test.tightest());
    for (const Eviction& eviction : result.evictions) cluster.end(eviction.job);
    ASSERT_THAT(cluster.round(limits), ElementsAre(1));
  }
  EXPECT_GT(preempted, 20U);
}

TEST_P(InRacks, SmallJobsLeaveIdleRacksForLargeOnes) {
  c.add_rack("r1", 4, 0);
  c.add_rack("r2", 4, 1);
  c.submit(1, 1);
  c.submit(2, 2);
  c.submit(3, 4);
  EXPECT_THAT(c.round(limits), ElementsAre(1, 2, 3));
  EXPECT_EQ(c.hosts_of(3), "n[1-4]");
}

TEST_P(InRacks, SegmentsFillTheGapsOfStrictBlocks) {
  c.add_rack("b1", 4, 0);
  c.add_rack("b2", 4, 2);
  c.add_rack("b3", 4, 2);
  c.set_block_sizes({4});
  JobOptions options;
  options.segment = 2;
  c.submit(1, 4, options);
  c.submit(2, 4);
  EXPECT_THAT(c.round(limits), ElementsAre(1, 2));
  EXPECT_EQ(c.hosts_of(1), "n[7-8,11-12]");
}

TEST_P(InRacks, TheReasonSaysThatNoRackHasRoom) {
  for (const char* rack : {"b1", "b2", "b3"}) c.add_rack(rack, 18, 10);
  c.set_block_sizes({18});
  c.submit(1, 10);
  c.submit(2, 8);
  EXPECT_THAT(c.reason(1), StartsWith("24 hosts are free, but no rack has 10; next in line"));
  EXPECT_THAT(c.round(limits), ElementsAre(2));
}

TEST_P(InRacks, FeaturesThatNoTwoHostsShareGiveAReason) {
  c.add_rack("r1", 2, 0);
  JobOptions options;
  options.features = "[n1|n2]";
  options.max_racks = 1;
  c.submit(1, 2, options);
  EXPECT_EQ(c.why(1), Why::kNoHost);
}

TEST_P(InRacks, ALimitOnRacksEndsAfterItsWait) {
  c.add_rack("r1", 2, 1);
  c.add_rack("r2", 2, 1);
  JobOptions options;
  options.max_racks = 1;
  options.max_racks_wait_s = 30;
  c.submit(1, 2, options);
  c.now_ms += 29'999;
  EXPECT_THAT(c.round(limits), IsEmpty());
  c.now_ms += 1;
  EXPECT_THAT(c.round(limits), ElementsAre(1));
}

TEST_P(InRacks, NoOtherJobStartsInAnExclusiveRack) {
  c.add_rack("r1", 3, 0);
  JobOptions options;
  options.exclusive_racks = true;
  c.submit(1, 1, options);
  c.submit(2, 1);
  EXPECT_THAT(c.round(limits), ElementsAre(1));
  c.add_rack("r1", 1, 0);
  EXPECT_THAT(c.round(limits), IsEmpty());
  EXPECT_THAT(c.reason(2),
              testing::HasSubstr("; 3 idle hosts are in exclusive racks of other jobs"));
  c.end(1);
  EXPECT_THAT(c.round(limits), ElementsAre(2));
}

TEST_P(InRacks, EachLostHostIsReplacedFromItsRackAndAtItsRank) {
  c.add_rack("r1", 4, 0);
  c.add_rack("r2", 5, 0);
  c.requeue(1, "n[1-3,5-7]", "n[2-3,5,7]");
  EXPECT_THAT(c.round(limits), ElementsAre(1));
  EXPECT_EQ(c.hosts_of(1), "n[4,2-3,5,8,7]");
}

TEST_P(InRacks, AJobWithAnExclusiveRackKeepsItsHealthyHosts) {
  c.add_rack("r1", 6, 0);
  JobOptions options;
  options.exclusive_racks = true;
  c.requeue(1, "n[4-6]", "n[5-6]", options);
  EXPECT_THAT(c.round(limits), ElementsAre(1));
  EXPECT_EQ(c.hosts_of(1), "n[1,5-6]");
}

TEST_P(InRacks, OnlyTheSegmentMovesWhoseRackHasNoReplacement) {
  for (const char* rack : {"r1", "r2", "r3"}) c.add_rack(rack, 2, 0);
  JobOptions options;
  options.segment = 2;
  c.requeue(1, "n[1-4]", "n[2-4]", options);
  EXPECT_THAT(c.round(limits), ElementsAre(1));
  EXPECT_EQ(c.hosts_of(1), "n[5-6,3-4]");
}

INSTANTIATE_TEST_SUITE_P(Backfills, InRacks,
                         testing::Values(Backfill::kShortest, Backfill::kConservative));

TEST(SelectNow, PassesHostsWithTooLittleMemoryWithoutLookingAtEach) {
  Story s;
  for (int i = 0; i < 100; ++i) s.host(absl::StrCat("small", i), 2 + i % 2, 100);
  s.host("large", 4, 101);
  Demand asks;
  asks.need.cpus = 1;
  asks.need.memory_mb = 101;
  size_t looks = 0;
  const std::vector<Share> hosts = select_now(s.view.hosts(), asks, {}, s.now_ms, {}, &looks);
  ASSERT_EQ(hosts.size(), 1U);
  EXPECT_EQ(hosts[0].host->name, "large");
  EXPECT_LT(looks, 10U);
}

}  // namespace
}  // namespace xce::sched
