#include "controller/state/testing/attempts_testutil.h"
#include "model/codes/fractions.h"

namespace xce::state {
namespace {

JobSpec job_with_shards(uint32_t shards) {
  JobSpec spec = a_job();
  spec.gres = {{"shard", shards}};
  return spec;
}

TEST(Shards, MoreThanAnyGpuHasAreRefused) {
  AttemptCluster c(1, since(kVersion08));
  const JobSpec patient =
      Cluster::with([](JobOptions& o) { o.wait_for_hosts = true; }, job_with_shards(9));
  EXPECT_EQ(c.run(alice(), patient).status, 0) << "a host with shards may still join";
  c.join_host("g1", 8, 1000, 1, {{"gpu", 2}, {"shard", 16}});
  const Result fitting = c.run(alice(), job_with_shards(8));
  EXPECT_EQ(fitting.status, 0);
  EXPECT_EQ(c.run(alice(), job_with_shards(9)).message, code::kTooManyShards(9, 8));

  JobControl larger{{fitting.job}, JobAction::kModify};
  larger.modify_mask = bit_of(JobChange::gres);
  larger.modify = job_with_shards(9);
  EXPECT_NE(c.run(alice(), larger).status, 0);

  c.join_host("g2", 8, 1000, 1, {{"gpu", 1}, {"shard", 12}});
  EXPECT_EQ(c.run(alice(), job_with_shards(9)).status, 0);
}

TEST(Shards, AreOnlyCountedOnAHostWithoutGpus) {
  AttemptCluster c(0, since(kVersion08));
  c.join_host("g1", 8, 1000, 1, {{"gpu", 2}, {"shard", 16}});
  c.join_host("n1", 8, 1000, 1, {{"shard", 16}});
  EXPECT_EQ(c.run(alice(), job_with_shards(9)).status, 0);
}

}  // namespace
}  // namespace xce::state
