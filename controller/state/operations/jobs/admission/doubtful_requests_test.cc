#include "controller/state/operations/jobs/admission/doubtful_requests.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <utility>

#include "controller/state/testing/attempts_testutil.h"

namespace xce::state {
namespace {

constexpr char kBreaksRacks[] = "required_hosts_break_rack_rules";

// Two racks of four hosts, and a host with two GPUs of four shards each.
struct DoubtingCluster : AttemptCluster {
  explicit DoubtingCluster(ClusterVersion version = since(kVersion07))
      : AttemptCluster(8, version, Compatibility::k04) {
    Policy policy;
    policy.kind = PolicyKind::kTopology;
    policy.topology = Topology{{{"s/r1", "n[1-4]"}, {"s/r2", "n[5-8]"}}, {}};
    run(root(), PolicyControl{false, policy});
    Join join{Role::kWorker, host("n1").attrs, 1, 30000};
    join.host.gres = {{"gpu", 2}, {"shard", 8}};
    run(a_daemon(Role::kWorker, "n1"), join);
  }

  std::string warning_of(JobSpec spec) {
    spec.options = options;
    const Result result = run(alice(), std::move(spec));
    if (result.message.code() == "required_hosts_in_wrong_racks") return kBreaksRacks;  // from 0.8
    EXPECT_EQ(result.status, 0) << result.message;
    return std::string(result.message.code());
  }
  std::string on_hosts(uint32_t hosts, const std::string& named) {
    JobSpec spec = a_job();
    spec.nodes = hosts;
    options.wanted_hosts = named;
    return warning_of(std::move(spec));
  }
  std::string with_shards(uint32_t shards) {
    JobSpec spec = a_job();
    spec.gres = {{"shard", shards}};
    return warning_of(std::move(spec));
  }

  JobOptions options;
};

TEST(DoubtfulRequests, NamedHostsInTooManyRacksGetAWarning) {
  DoubtingCluster c;
  EXPECT_EQ(c.on_hosts(2, "n[1,5]"), "");
  c.options.max_racks = 1;
  for (const bool must_fit : {false, true}) {
    c.options.must_fit = must_fit;
    EXPECT_EQ(c.on_hosts(2, "n[1,5]"), kBreaksRacks);
    EXPECT_EQ(c.on_hosts(3, "n[1,2]"), "");
  }
  c.options.max_racks_wait_s = 60;
  EXPECT_EQ(c.on_hosts(2, "n[1,5]"), "");
}

TEST(DoubtfulRequests, NamedHostsThatFillNoSegmentsGetAWarning) {
  DoubtingCluster c;
  c.options.segment = 2;
  EXPECT_EQ(c.on_hosts(4, "n[1-3,5]"), kBreaksRacks);
  EXPECT_EQ(c.on_hosts(4, "n[1-3]"), "");
  c.options.max_nodes = 7;
  EXPECT_EQ(c.on_hosts(4, "n[1-3,5]"), "");
  c.options.max_nodes = 0;
  c.options.spread_segments = true;
  EXPECT_EQ(c.on_hosts(4, "n[1-3]"), kBreaksRacks);
}

TEST(DoubtfulRequests, MoreShardsThanAGpuHasGetAWarningInLogsOf07) {
  DoubtingCluster c(kVersion07);
  EXPECT_EQ(c.with_shards(4), "");
  EXPECT_EQ(c.with_shards(5), "shards_exceed_gpu");
}

TEST(DoubtfulRequests, OnlyTheNamedHostCountsForShards) {
  DoubtingCluster c(kVersion07);
  Join join{Role::kWorker, c.host("n2").attrs, 1, 30000};
  join.host.gres = {{"gpu", 1}, {"shard", 8}};
  c.run(a_daemon(Role::kWorker, "n2"), join);
  c.options.wanted_hosts = "n2";
  EXPECT_EQ(c.with_shards(5), "");
  c.options.wanted_hosts = "n1";
  EXPECT_EQ(c.with_shards(5), "shards_exceed_gpu");
}

TEST(DoubtfulRequests, GetNoWarningBesideControllersOf06) {
  DoubtingCluster c(kVersion06);
  EXPECT_EQ(c.with_shards(5), "");
}

}  // namespace
}  // namespace xce::state
