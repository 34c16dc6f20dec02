// Rules of 0.5 that a later release has replaced, and the upgrade from them.
#include "controller/state/testing/attempts_testutil.h"
#include "controller/state/testing/gpu_testutil.h"
#include "controller/state/testing/pools_testutil.h"
#include "model/accounting/budget.h"
#include "model/accounting/quota.h"

namespace xce::state {
namespace {

// The scheduler has always added them up, so such a job could never start.
TEST(SharedFit, GpusPerHostAndPerTaskAreAddedUpSince06) {
  AttemptCluster c(0, kVersion05);
  c.join_host("a", 8, 1000, 1, {{"gpu:t4", 2}});
  JobSpec spec = Cluster::with([](JobOptions& options) {
    options.task_gres = {{"gpu", 1}};
    options.must_fit = true;
  });
  spec.gres = std::vector<Gres>{{"gpu", 2}};
  EXPECT_EQ(c.run(alice(), spec).status, 0);
  c.upgrade_to(since(kVersion06));
  EXPECT_EQ(c.run(alice(), spec).status, E_XCE_INVALID);
}

TEST(PoolUpgradeTest, HostsOfAnEarlierReleaseGetTheirMeters) {
  PoolCluster cluster(kVersion05);
  cluster.bring_up("p-1");
  EXPECT_EQ(cluster.state.ledger().meters().size(), 0U);
  cluster.upgrade_to(since(kVersion06));
  EXPECT_EQ(cluster.state.ledger().meters().size(), 1U);
}

TEST(StoredLimits, KeepTheirWayOfCountingUntilTheyChange) {
  AttemptCluster c(1, kVersion05);
  Quota quota;
  quota.max_gpus = quota.max_hosts = 4;
  c.put_account("lab", "", quota);
  c.upgrade_to(kVersion06);  // a direct upgrade to 0.7 would keep the base release 0.5
  c.upgrade_to(kVersion07);
  const auto stored = [&] { return c.state.policies().at("account lab").association.quota; };
  const auto put = [&] {
    Policy policy = c.state.policies().at("account lab");
    policy.association.quota = quota;
    ASSERT_EQ(c.run(root(), PolicyControl{false, policy, true, false, true}).status, 0);
  };
  quota.max_hosts = 5;
  put();
  EXPECT_FALSE(is_exact(stored(), &Quota::max_gpus));
  EXPECT_TRUE(is_exact(stored(), &Quota::max_hosts));
  quota.max_gpus = 5;
  put();
  EXPECT_TRUE(is_exact(stored(), &Quota::max_gpus));
  EXPECT_TRUE(is_exact(stored(), &Quota::max_hosts));
}

TEST(RemovedWorkersOf05, TakeJobsAgain) {
  AttemptCluster c(1, kVersion05);
  ASSERT_EQ(c.run(root(), HostControl{HostAction::kRemove, "n1", ""}).status, 0);
  c.boot("n1");
  EXPECT_EQ(c.host("n1").state, HostState::kUp);
}

TEST(PoolsOf05, AcceptAStartDuringABackOff) {
  PoolCluster c(kVersion05);
  ASSERT_EQ(c.send(c.intent("p-1")), "ok");
  ASSERT_EQ(c.step(InstanceAction::kFailed, "p-1"), "ok");
  EXPECT_EQ(c.send(c.intent("p-1")), "ok");
}

class GpusOf05 : public testing::Test, protected GpuCluster {
 protected:
  GpusOf05() : GpuCluster(kVersion05) {}
  uint32_t channel(JobId id, size_t place = 0) const { return job(id).allocs[place].imex_channel; }
};

TEST_F(GpusOf05, OnlyJobsWithGpusOnSeveralHostsOfADomainGetAChannel) {
  for (const char* const name : {"n1", "n2"}) join_domain(name, "a", 2048);
  join_domain("n3", "b", 2048);
  join_domain("n4", "b", 0);  // its worker cannot create the device
  EXPECT_EQ(channel(start_on_gpus({"n1"})), 0U);
  EXPECT_EQ(channel(start(a_job(), {"n1", "n2"})), 0U);
  EXPECT_EQ(channel(start_on_gpus({"n3", "n4"})), 0U);
  const JobId id = start_on_gpus({"n1", "n2", "n3"});
  EXPECT_NE(channel(id, 0), 0U);
  EXPECT_EQ(channel(id, 1), channel(id, 0));
  EXPECT_EQ(channel(id, 2), 0U);
  const JobId step = start_step(id);
  reload();
  EXPECT_EQ(channel(step + 1), channel(id));
  EXPECT_EQ(channel(step + 2), 0U);
}

TEST(ChargesOf05, ALateReportCostsTheTimeLimitAndTheGracePeriod) {
  AttemptCluster c(1, kVersion05);
  c.put_account("lab");
  c.put_account("lab", "alice");
  Recovery recovery;
  recovery.grace_s = 20;
  JobSpec spec = AttemptCluster::job_with(false, recovery);
  spec.time_limit_s = 10;
  const Report finish = c.report("n1", NotifyKind::kFinish, c.start(spec, {"n1"}));
  c.pass(200'000);
  c.notify("n1", {finish});
  EXPECT_EQ(used_seconds(used_of(c.state.policies().at("account lab")), "cpu"), 30U);
  std::optional<LedgerKey> position;
  const LedgerPage page = read_ledger(c.state.ledger(), {}, c.time_ms, &position, Viewer());
  EXPECT_EQ(used_seconds(page.rows.at(0).used, "cpu"), 30U);
}

}  // namespace
}  // namespace xce::state
