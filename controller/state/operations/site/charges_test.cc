// The time for which an attempt is charged.
#include <cstdint>

#include "controller/state/salvage.h"
#include "controller/state/snapshot.h"
#include "controller/state/testing/attempts_testutil.h"
#include "model/accounting/budget.h"

namespace xce::state {
namespace {

class ChargedTime : public testing::Test {
 protected:
  ChargedTime() {
    c.put_account("lab");
    c.put_account("lab", "alice");
  }
  // A job of one CPU in the state STARTING.
  JobId place(uint32_t time_limit_s, uint32_t grace_s = 0) {
    Recovery recovery;
    recovery.grace_s = grace_s;
    JobSpec spec = AttemptCluster::job_with(false, recovery);
    spec.time_limit_s = time_limit_s;
    const JobId id = c.run(alice(), spec).job;
    c.dispatch(c.plan(id, {"n1"}));
    return id;
  }
  void report_start(JobId id) { c.notify("n1", {c.report("n1", NotifyKind::kStart, id)}); }
  // From 0.6, a killed step counts only with the run time that its host measured.
  void kill_step(JobId step, uint64_t wall_ms) {
    c.end(step, JobState::kKilled, 0, {0, 0, c.state.version() >= kVersion06 ? wall_ms : 0});
  }
  uint64_t used_s() const {
    return used_seconds(used_of(c.state.policies().at("account lab")), "cpu");
  }
  static LedgerRow row_at(const State& state, int64_t now_ms, uint32_t half_life_s = 0) {
    std::optional<LedgerKey> position;
    return read_ledger(state.ledger(), {0, 0, "", "", half_life_s}, now_ms, &position, Viewer())
        .rows.at(0);
  }
  LedgerRow row() const { return row_at(c.state, c.time_ms); }

  AttemptCluster c;
};

TEST_F(ChargedTime, AJobThatNeverStartsPaysForItsHosts) {
  const JobId id = place(8);
  c.pass(8000);
  c.end(id, JobState::kTimeout);
  EXPECT_EQ(used_s(), 8u);
}

TEST_F(ChargedTime, StepsThatUseTheGracePeriodAreCharged) {
  const JobId id = place(2, 100);
  report_start(id);
  const JobId step = c.start_step(id);
  c.pass(2000);
  c.end(id, JobState::kTimeout);
  c.pass(100'000);
  kill_step(step, 102'000);
  EXPECT_EQ(used_s(), 102u);
}

TEST_F(ChargedTime, AStepThatOutlivesTheGracePeriodIsCharged) {
  const JobId id = place(2, 10);
  report_start(id);
  c.pass(9000);
  const JobId step = c.start_step(id);
  c.end(id, JobState::kTimeout);
  c.pass(11'000);
  kill_step(step, 11'000);
  EXPECT_EQ(used_s(), 20u);
}

TEST_F(ChargedTime, ALateReportCostsOnlyTheMeasuredRunTime) {
  c.upgrade_to(since(kVersion06));
  const JobId id = place(10, 20);
  report_start(id);
  c.pass(4000);
  Report finish = c.report("n1", NotifyKind::kFinish, id);
  finish.usage.wall_ms = 4000;
  c.pass(200'000);
  c.notify("n1", {finish});
  EXPECT_EQ(used_s(), 4u);
  EXPECT_EQ(used_seconds(row().used, "cpu"), 4u);
}

TEST_F(ChargedTime, ALostAttemptCostsAtMostTheTimeLimitAndTheGracePeriod) {
  const JobId id = place(10, 20);
  report_start(id);
  c.pass(200'000);
  c.end(id, JobState::kLost);
  EXPECT_EQ(used_s(), 30u);
  EXPECT_EQ(used_seconds(row().used, "cpu"), 30u);
}

TEST_F(ChargedTime, AHostWhoseClockIsBehindCannotMoveAnAttemptBeforeItsPlacement) {
  for (const NotifyKind kind : {NotifyKind::kStart, NotifyKind::kFinish}) {
    const JobId id = c.run(alice(), a_job()).job;
    c.pass(60'000);
    c.dispatch(c.plan(id, {"n1"}));
    const int64_t placed_ms = c.job(id).placed_ms;
    Report early = c.report("n1", kind, id);
    early.time_ms = placed_ms - 30'000;
    c.notify("n1", {early});
    EXPECT_EQ(kind == NotifyKind::kStart ? c.job(id).start_ms : c.job(id).end_ms, placed_ms);
  }
}

TEST_F(ChargedTime, LoweringTheTimeLimitRefundsNothing) {
  const JobId id = place(1000);
  report_start(id);
  c.pass(500'000);
  JobControl shorter{{id}, JobAction::kModify};
  shorter.modify_mask = bit_of(JobChange::time_limit_s);
  shorter.modify.time_limit_s = 1;
  EXPECT_EQ(c.run(alice(), shorter).status, 0);
  c.end(id, JobState::kTimeout);
  EXPECT_EQ(used_s(), 500u);
}

TEST_F(ChargedTime, LoweringTheTimeLimitRefundsNothingOfALostAttempt) {
  const JobId id = place(1000);
  report_start(id);
  c.pass(500'000);
  JobControl shorter{{id}, JobAction::kModify};
  shorter.modify_mask = bit_of(JobChange::time_limit_s);
  shorter.modify.time_limit_s = 1;
  EXPECT_EQ(c.run(alice(), shorter).status, 0);
  c.end(id, JobState::kLost);
  EXPECT_EQ(used_s(), 500u);
  EXPECT_EQ(used_seconds(row().used, "cpu"), 500u);
}

TEST_F(ChargedTime, TheLedgerHasEveryAttemptAndTheWorkThatWasLost) {
  const JobId id = c.start(AttemptCluster::job_with(true), {"n1"});
  c.pass(30'000);
  EXPECT_EQ(used_seconds(row().used, "cpu"), 30u) << "while it runs";
  EXPECT_EQ(c.about(alice(), JobAction::kCheckpoint, id, 1, "/saved"), 0);
  c.pass(10'000);
  c.preempt(id);
  c.end(id, JobState::kKilled);
  c.pass(7000);
  c.start_again(id, {"n1"});
  c.pass(5000);
  c.end(id, JobState::kFailed, 1);
  c.pass(60'000);
  EXPECT_EQ(used_s(), 45u);
  EXPECT_EQ(used_seconds(row().used, "cpu"), 45u);
  EXPECT_EQ(used_seconds(row().preempted, "cpu"), 10u);
  EXPECT_EQ(used_seconds(row().failed, "cpu"), 5u);
  EXPECT_EQ(row().jobs, 1u);
  EXPECT_EQ(row().attempts, 2u);
  EXPECT_EQ(row().wait_s, 7u);
}

TEST_F(ChargedTime, AnAttemptKeepsItsPricesAlsoWhenItLosesAHost) {
  Queue queue;
  queue.billing_weights = "cpu=1.5";
  c.change_queue(bit_of(QueueChange::billing_weights), queue);
  Recovery recovery;
  recovery.no_kill = true;
  const JobId id = c.start(AttemptCluster::job_with(false, recovery));
  c.pass(100'000);
  queue.billing_weights = "cpu=50";
  c.change_queue(bit_of(QueueChange::billing_weights), queue);
  c.silence("n2");
  c.give_up(HostAction::kTimeOut, "n2");
  c.pass(10'000);
  c.end(id, JobState::kCompleted);
  EXPECT_EQ(used_seconds(row().used, "billing"), 310u);
  EXPECT_EQ(used_seconds(used_of(c.state.policies().at("account lab")), "billing"), 310u);
}

TEST_F(ChargedTime, AnAttemptShowsItsPricesOnceTheQueueHasOthers) {
  const auto price = [this](const char* weights) {
    Queue queue;
    queue.billing_weights = weights;
    c.change_queue(bit_of(QueueChange::billing_weights), queue);
  };
  const auto weights_of = [this](JobId id) { return c.job(id).attempts->placed_weights.get(); };
  const JobId id = c.start(AttemptCluster::job_with(true, Recovery()));
  EXPECT_EQ(weights_of(id), "");
  price("cpu=8");
  c.upgrade_to(since(kVersion08));  // an older cluster records them now
  EXPECT_EQ(weights_of(id), "cpu=1");
  price("");
  EXPECT_EQ(weights_of(id), "");
  ConfigChange change;
  change.put.queues = {c.state.queues().at("default")};
  change.put.queues[0].billing_weights = "cpu=2";
  ASSERT_EQ(c.run(root(), change).message, "");
  EXPECT_EQ(weights_of(id), "cpu=1");
  c.silence("n2");
  c.give_up(HostAction::kRemoveLost, "n2");
  c.end(id, JobState::kKilled);
  ASSERT_EQ(c.job(id).state, JobState::kPending);
  EXPECT_EQ(weights_of(id), "");
}

TEST_F(ChargedTime, AResetAffectsFairShareButNotTheBill) {
  place(0);
  c.pass(100'000);
  const PolicyControl reset{false, c.state.policies().at("account lab"), true, true};
  EXPECT_EQ(c.run(root(), reset).message, "");
  c.pass(10'000);
  EXPECT_EQ(used_seconds(row().used, "cpu"), 110u);
  EXPECT_EQ(used_seconds(row_at(c.state, c.time_ms, 1'000'000).used, "cpu"), 10u);
}

TEST_F(ChargedTime, AClockThatGoesBackMakesNoNegativeCharge) {
  const JobId id = place(0);
  c.time_ms -= 500'000;
  c.end(id, JobState::kCompleted);
  c.pass(900'000);
  EXPECT_EQ(used_s(), 0u);
  EXPECT_TRUE(row().used.empty());
}

TEST_F(ChargedTime, ASalvagedStateChargesTheJobsThatItStillHas) {
  struct Lossy final : StateBuilder {
    void job(const Job& from, bool requeue_wanted) override {
      if (from.id != 1) StateBuilder::job(from, requeue_wanted);
    }
    void meter(JobId id, const LedgerMeter& from) override {
      if (id != 2) StateBuilder::meter(id, from);
    }
  } lossy;
  for (int i = 0; i < 3; ++i) place(0);
  c.pass(100'000);
  c.state.save(lossy);
  std::vector<std::string> lost;
  const auto state = salvaged(*lossy.finish().value(), &lost).value();
  EXPECT_EQ(state->check_invariants(), std::vector<std::string>{});
  EXPECT_EQ(used_seconds(row_at(*state, c.time_ms + 10'000).used, "cpu"), 320u);
}

}  // namespace
}  // namespace xce::state
