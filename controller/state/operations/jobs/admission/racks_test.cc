#include "model/codes/racks.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "controller/state/snapshot.h"
#include "controller/state/testing/attempts_testutil.h"
#include "model/accounting/budget.h"

namespace xce::state {
namespace {

using Hosts = std::vector<std::string>;

// Four racks of three hosts, under two spines.
class Racks : public testing::Test {
 protected:
  Racks() { EXPECT_EQ(set_topology(racks).message, ""); }

  Result set_topology(std::vector<Rack> all, std::vector<uint32_t> block_sizes = {}) {
    Policy policy;
    policy.kind = PolicyKind::kTopology;
    policy.topology = Topology{std::move(all), std::move(block_sizes)};
    return c.run(root(), PolicyControl{policy.topology.empty(), policy});
  }
  Result join(const std::string& name, const std::string& location, const std::string& domain) {
    Join request;
    request.role = Role::kWorker;
    request.host = c.state.hosts().at(name).attrs;
    request.host.own_location = location;
    Hardware hardware;
    hardware.nvlink_domain = domain;
    request.host.hardware = hardware;
    return c.run(a_daemon(Role::kWorker, name), request);
  }
  std::string location_of(const std::string& host) const {
    return c.state.hosts().at(host).location;
  }
  JobSpec job_on(size_t hosts) const {
    JobSpec spec = a_job();
    spec.nodes = static_cast<uint32_t>(hosts);
    spec.options = options;
    return spec;
  }
  std::string refusal_of(size_t hosts) {
    const Result result = c.run(alice(), job_on(hosts));
    return result.status == 0 ? "" : std::string(result.message.code());
  }
  bool place(JobId id, const Hosts& hosts) {
    c.dispatch(c.plan(id, hosts));
    return has_hosts(c.job(id).state);
  }
  // Whether a new job with `options` may have these hosts. It is ended again.
  bool permits(const Hosts& hosts) {
    const Result result = c.run(alice(), job_on(hosts.size()));
    EXPECT_EQ(result.status, 0) << result.message;
    if (!place(result.job, hosts)) return false;
    c.end(result.job, JobState::kCompleted);
    return true;
  }

  const std::vector<Rack> racks = {
      {"s1/r1", "n[1-3]"}, {"s1/r2", "n[4-6]"}, {"s2/r3", "n[7-9]"}, {"s2/r4", "n[10-12]"}};
  AttemptCluster c{12};
  JobOptions options;
};

TEST_F(Racks, ALocationComesFromTheWorkerThenTheTopologyThenTheNvlinkDomain) {
  join("n1", "own/r9", "domain.1");
  EXPECT_EQ(location_of("n1"), "own/r9");
  join("n1", "", "domain.1");
  EXPECT_EQ(location_of("n1"), "s1/r1");
  set_topology({});
  EXPECT_EQ(location_of("n1"), "domain.1");
  EXPECT_EQ(location_of("n2"), "");
  EXPECT_TRUE(join("n1", "a//b", "").message.is(code::kInvalidLocation));
}

TEST_F(Racks, AChangeOfTheConfigurationMovesHostsButNotTheirJobs) {
  const JobId id = c.start(a_job(), {"n3", "n4"});
  ConfigChange change;
  change.put.topology = Topology{{{"r1", "n[1-3]"}, {"s1/r2", "n[4-6]"}}, {}};
  ASSERT_EQ(c.run(root(), change).message, "");
  EXPECT_EQ(location_of("n3"), "r1");
  EXPECT_EQ(location_of("n7"), "");
  const JobId step = c.start_step(id);
  EXPECT_EQ(c.job(id).allocs[0].location.get(), "s1/r1");
  EXPECT_EQ(c.job(step).allocs[0].location.get(), "s1/r1");
  EXPECT_EQ(c.job(step + 1).allocs[0].location.get(), "s1/r2");
  std::swap(change.put, change.remove);
  ASSERT_EQ(c.run(root(), change).message, "");
  EXPECT_EQ(location_of("n3"), "");
}

TEST_F(Racks, RefusesInvalidTopologies) {
  EXPECT_TRUE(set_topology({{"a", "n[1-2]"}, {"b", "n2"}}).message.is(code::kHostInTwoRacks));
  EXPECT_TRUE(set_topology({{"a", "n1"}, {"a", "n2"}}).message.is(code::kRackDefinedTwice));
  EXPECT_TRUE(set_topology({{"a b", "n1"}}).message.is(code::kInvalidLocation));
  EXPECT_TRUE(set_topology({{"a", "n[1-"}}).message.is(code::kInvalidRackHosts));
  EXPECT_TRUE(set_topology({{"a", "n[1-999999999]"}}).message.is(code::kTopologyTooLarge));
  EXPECT_TRUE(set_topology(racks, {3, 4}).message.is(code::kInvalidBlockSizes));
  EXPECT_EQ(location_of("n1"), "s1/r1");
}

TEST_F(Racks, EachSegmentSharesARack) {
  options.segment = 2;
  EXPECT_TRUE(permits({"n1", "n2", "n7", "n9"}));
  EXPECT_FALSE(permits({"n1", "n7", "n2", "n9"}));
  options.consolidate_segments = true;
  EXPECT_FALSE(permits({"n1", "n2", "n7", "n9"}));
  EXPECT_TRUE(permits({"n1", "n2", "n4", "n6"}));
  options.segment = 1;
  EXPECT_TRUE(permits({"n1", "n2"}));
  options.spread_segments = true;
  EXPECT_FALSE(permits({"n1", "n2"}));
  EXPECT_TRUE(permits({"n1", "n4"}));
}

TEST_F(Racks, BlockSizesAllowOnlyTheFewestBlocks) {
  EXPECT_TRUE(permits({"n1", "n4"}));
  set_topology(racks, {3, 6});
  EXPECT_FALSE(permits({"n1", "n4"}));
  EXPECT_TRUE(permits({"n1", "n2", "n4", "n5"}));
  EXPECT_FALSE(permits({"n1", "n2", "n7", "n8"}));
  EXPECT_TRUE(permits({"n1", "n2", "n4", "n5", "n7", "n8", "n10"}));
}

TEST_F(Racks, ALimitOfRacksEndsAfterItsWait) {
  options.max_racks = 1;
  options.max_racks_wait_s = 300;
  const JobId id = c.run(alice(), job_on(2)).job;
  c.pass(280'000);
  EXPECT_FALSE(place(id, {"n1", "n4"}));
  c.pass(20'000);
  EXPECT_TRUE(place(id, {"n1", "n4"}));
}

TEST_F(Racks, AnExclusiveJobKeepsOthersOutOfItsRacksUntilItEnds) {
  c.start(a_job(), {"n4"});
  options.exclusive_racks = true;
  EXPECT_FALSE(permits({"n1", "n5"}));
  const JobId id = c.start(job_on(1), {"n1"});
  options = {};
  EXPECT_FALSE(permits({"n2"}));
  EXPECT_TRUE(permits({"n5"}));
  c.end(id, JobState::kCompleted);
  EXPECT_TRUE(permits({"n2"}));
}

TEST_F(Racks, AnExclusiveJobStopsPayingForEachHostThatItLoses) {
  c.upgrade_to(since(kVersion06));
  options.exclusive_racks = true;
  Recovery recovery;
  recovery.no_kill = true;
  JobSpec spec = job_on(3);
  spec.recovery = recovery;
  c.start(spec, {"n1", "n2", "n3"});
  for (const char* const host : {"n2", "n3"}) {
    c.pass(100'000);
    c.silence(host);
    c.give_up(HostAction::kTimeOut, host);
  }
  c.pass(100'000);
  std::optional<LedgerKey> position;
  const LedgerRow row =
      read_ledger(c.state.ledger(), {}, c.time_ms, &position, Viewer()).rows.at(0);
  EXPECT_EQ(used_seconds(row.used, "node"), 300u + 200 + 100);
}

TEST_F(Racks, ASnapshotKeepsTheTopologyAndTheExclusiveRacks) {
  options.exclusive_racks = true;
  c.start(job_on(1), {"n1"});
  StateBuilder builder;
  c.state.save(builder);
  const absl::StatusOr<std::unique_ptr<State>> loaded = builder.finish();
  ASSERT_TRUE(loaded.ok()) << loaded.status();
  c.state.swap(**loaded);
  options = {};
  EXPECT_FALSE(permits({"n2"}));
  join("n12", "", "");
  EXPECT_EQ(location_of("n12"), "s2/r4");
}

TEST_F(Racks, RefusesOptionsThatNoPlacementCanMeet) {
  options.must_fit = true;
  options.segment = 2;
  EXPECT_EQ(refusal_of(3), "hosts_not_multiple_of_segment");
  EXPECT_EQ(refusal_of(8), "");
  EXPECT_EQ(refusal_of(10), "racks_too_small");
  options.segment = 0;
  options.max_racks = 2;
  EXPECT_EQ(refusal_of(6), "");
  EXPECT_EQ(refusal_of(7), "racks_too_small");
  options = {};
  options.segment = 4;
  set_topology(racks, {3});
  EXPECT_EQ(refusal_of(4), "segment_exceeds_block");
  EXPECT_EQ(refusal_of(3), "");
  options.exclusive_racks = true;
  set_topology({});
  EXPECT_EQ(refusal_of(1), "no_racks_to_reserve");
}

}  // namespace
}  // namespace xce::state
