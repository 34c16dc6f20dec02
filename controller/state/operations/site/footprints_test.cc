// What a job pays for, and how limits keep their way of counting.
#include <cstdint>

#include "controller/state/testing/billed_testutil.h"
#include "model/accounting/quota.h"

namespace xce::state {
namespace {

class Footprints : public testing::Test {
 protected:
  Footprints() { c.join_host("g1", 8, 4000, 1, {{"gpu:t4", 2, {0, 1}}}); }

  void run_for_100_s(const JobSpec& spec, uint32_t cpus, std::vector<Gres> gres) {
    const JobId id = c.run(alice(), spec).job;
    Dispatch dispatch = c.plan(id, {"g1"}, cpus);
    dispatch.allocs[0].gres = std::move(gres);
    c.dispatch(dispatch);
    ASSERT_EQ(c.job(id).state, JobState::kStarting);
    c.notify("g1", {c.report("g1", NotifyKind::kStart, id)});
    c.pass(100'000);
    Report finish = c.report("g1", NotifyKind::kFinish, id);
    finish.usage.wall_ms = 100'000;
    c.notify("g1", {finish});
  }
  uint64_t in_ledger_s(const char* resource) const {
    return used_seconds(c.ledger_row().used, resource);
  }

  BilledCluster c;
};

TEST_F(Footprints, AnExclusiveJobPaysForTheGpusAndMemoryThatItBlocks) {
  JobSpec spec = a_job();
  spec.exclusive = true;
  run_for_100_s(spec, 8, {});
  EXPECT_EQ(c.budget_s("gres/gpu"), 200U);
  EXPECT_EQ(c.budget_s("mem"), 400'000U);
  EXPECT_EQ(in_ledger_s("gres/gpu:t4"), 200U);
}

TEST_F(Footprints, AFractionOfAGpuCostsThatFraction) {
  Queue priced;
  priced.billing_weights = "gres/gpu=2";
  c.change_queue(bit_of(QueueChange::billing_weights), priced);
  JobSpec spec = a_job();
  spec.gres = {{"gpu", 1, {}, 250'000}};
  run_for_100_s(spec, 1, {{"gpu:t4", 1, {0}, 250'000}});
  EXPECT_EQ(c.budget_s("gres/gpu"), 25U);
  EXPECT_EQ(c.budget_s("billing"), 50U);
  EXPECT_EQ(in_ledger_s("gres/gpu"), 25U);
  EXPECT_EQ(in_ledger_s("gres/gpu:t4"), 25U);
  EXPECT_EQ(in_ledger_s("billing"), 50U);
}

TEST(StoredLimits, SurviveAChangeByAClientThatDoesNotKnowThem) {
  BilledCluster c;
  PolicyControl control{false, c.state.policies().at("account lab"), true, false, true};
  control.with_resource_limits = true;
  control.policy.association.max_gres = {{"gpu:t4", 2}};
  ASSERT_EQ(c.run(root(), control).status, 0);
  control.policy = c.state.policies().at("account lab");
  control.policy.association.max_gres = {{"gpu:t4", 2}, {"gpu:t4", 3}};
  EXPECT_EQ(c.run(root(), control).message.code(), "invalid_resource_limit");
  control.with_resource_limits = false;
  control.policy.association.max_gres.clear();
  ASSERT_EQ(c.run(root(), control).status, 0);
  EXPECT_EQ(c.state.policies().at("account lab").association.max_gres.at(0).count, 2U);
}

TEST(Requeue, OnRequestGoesBehindTheWaitingJobs) {
  BilledCluster c;
  const JobId id = c.start_one();
  const JobId waiting = c.run(alice(), a_job()).job;
  ASSERT_EQ(c.order(alice(), JobAction::kRequeue, id), 0);
  c.finish(id, 1000, JobState::kKilled);
  EXPECT_EQ(c.job(id).state, JobState::kPending);
  EXPECT_EQ(c.job(id).attempts->behind_job, waiting);
}

}  // namespace
}  // namespace xce::state
