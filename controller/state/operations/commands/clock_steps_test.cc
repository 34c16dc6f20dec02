// Steps of the clock and outages change no bill, and strand no job.
#include <cstdint>

#include "controller/state/testing/billed_testutil.h"
#include "model/configuration/pool_rules.h"
#include "model/configuration/pool_spending.h"

namespace xce::state {
namespace {

constexpr int64_t kStepSizesMs[] = {5000, -5000, 30 * BilledCluster::kDayMs,
                                    -30 * BilledCluster::kDayMs};

class ClockSteps : public testing::TestWithParam<int64_t>, protected BilledCluster {
 protected:
  void step() { step_clock(GetParam()); }
};
INSTANTIATE_TEST_SUITE_P(Sizes, ClockSteps, testing::ValuesIn(kStepSizesMs));

TEST_P(ClockSteps, ChangeNeitherTheBillNorTheElapsedTime) {
  const JobId id = start_one();
  pass(10'000);
  step();
  EXPECT_EQ(ledger_s(), 10U) << "while it runs";
  pass(7000);
  end(id, JobState::kLost);  // without a measured time
  EXPECT_EQ(budget_s(), 17U);
  EXPECT_EQ(ledger_s(), 17U);
  EXPECT_EQ(job(id).end_ms - job(id).start_ms, 17'000);
}

TEST_P(ClockSteps, DoNotChangeAPause) {
  const JobId id = start_one(100);
  pass(10'000);
  ASSERT_EQ(order(root(), JobAction::kSuspend, id), 0);
  pass(3000);
  step();
  pass(3000);
  ASSERT_EQ(order(root(), JobAction::kResume, id), 0);
  EXPECT_EQ(job(id).attempts->suspended_ms, 6000U);
  EXPECT_EQ(job(start_step(id)).spec.time_limit_s, 90U);
  pass(4000);
  finish(id, 20'000);
  EXPECT_EQ(budget_s(), 14U);
}

TEST_P(ClockSteps, MoveARetryButNotAUsersDate) {
  Recovery recovery;
  recovery.retries = 1;
  recovery.retry_delay_s = 20;
  const JobId retried = start_one(0, recovery);
  finish(retried, 1, JobState::kFailed);
  const int64_t date_ms = time_ms + 10'000;
  const JobId dated = run(alice(), with([&](JobOptions& o) { o.begin_ms = date_ms; })).job;
  pass(5000);
  step();
  EXPECT_EQ(job(retried).spec.options->begin_ms - time_ms, 15'000);
  EXPECT_EQ(job(dated).spec.options->begin_ms, date_ms);
  EXPECT_EQ(time_ms - job(dated).eligible_ms, 5000);
}

TEST_P(ClockSteps, DoNotDelayTheRequeueOfAJobThatWasOnceRetried) {
  Recovery recovery;
  recovery.retries = 1;
  recovery.retry_delay_s = 1;
  const JobId id = start_one(0, recovery);
  finish(id, 1, JobState::kFailed);
  pass(2000);
  start_again(id, {"n1"});
  finish(id, 1);
  step();
  ASSERT_EQ(order(alice(), JobAction::kRequeue, id), 0);
  EXPECT_LE(job(id).spec.options->begin_ms, time_ms);
}

TEST_P(ClockSteps, MoveAFinishedJobOnlyIfADelayCountsFromIt) {
  const JobId awaited = start_one(), other = start_one();
  finish(awaited, 1);
  finish(other, 1);
  const int64_t end_ms = time_ms;
  JobSpec spec = a_job();
  spec.dependencies = std::vector<Dependency>{{DependencyKind::kAfter, awaited, 60}};
  ASSERT_EQ(run(alice(), spec).message, "");
  step();
  EXPECT_EQ(job(awaited).end_ms, time_ms);
  EXPECT_EQ(job(other).end_ms, end_ms);
}

TEST_P(ClockSteps, MakeNoSilentJobOverdue) {
  const JobId id = start_one(8);
  silence("n1");
  pass(9000);
  step();
  give_up(HostAction::kOverdue, "n1");
  EXPECT_EQ(job(id).state, JobState::kRunning);
  EXPECT_EQ(time_ms - host("n1").unreachable_ms, 9000);
}

// The end of a reboot compares this time with that of its request.
TEST_P(ClockSteps, MoveADrain) {
  ASSERT_EQ(run(root(), HostControl{HostAction::kDrain, "n1"}).message, "");
  pass(3000);
  step();
  EXPECT_EQ(time_ms - host("n1").drained_ms, 3000);
}

TEST_P(ClockSteps, ChangeNeitherAPoolsCostNorItsTimeouts) {
  Pool pool;
  pool.name = "p";
  pool.provider = "cloud";
  pool.hosts = "n2";
  pool.cpus = 4;
  pool.memory_mb = 1000;
  pool.max_hosts = 1;
  Policy policy;
  policy.kind = PolicyKind::kPool;
  policy.pool = pool;
  ASSERT_EQ(run(root(), PolicyControl{false, policy}).message, "");
  ASSERT_EQ(run(root(), PoolControl{0, {{InstanceAction::kAdopt, "n2", "p"}}}).message, "");
  pass(10'000);
  step();
  EXPECT_EQ(status_at(state.policies().at("pool p").pool, time_ms).host_ms, 10'000U);
  EXPECT_EQ(time_ms - host("n2").instance_of_pool->idle_ms, 10'000);
}

class KnownTime : public testing::Test, protected BilledCluster {};

TEST_F(KnownTime, ARecurringJobFollowsAClockThatIsSetBack) {
  const auto submit = [&](const char* calendar) {
    return run(alice(), with([&](JobOptions& o) { o.calendar = calendar; })).job;
  };
  const JobId often = submit("* * * * *"), nightly = submit("0 2 * * *");
  const int64_t first_ms = time_ms + 60'000;
  step_clock(-kHourMs);
  EXPECT_EQ(job(often).spec.options->begin_ms, time_ms + 60'000);
  EXPECT_EQ(job(nightly).spec.options->begin_ms, first_ms - 1) << "it must not run twice";
  step_clock(-kDayMs);
  EXPECT_EQ(job(nightly).spec.options->begin_ms, time_ms + 60'000);
}

TEST_F(KnownTime, UsageFromAClockThatWasAheadStaysInTheReport) {
  step_clock(30 * kDayMs);
  const JobId id = start_one();
  pass(10'000);
  finish(id, 10'000);
  step_clock(-30 * kDayMs);
  EXPECT_EQ(ledger_s(), 10U);
  EXPECT_EQ(ledger_s({0, 0, "", "", 3600}), 10U);
  EXPECT_EQ(ledger_row().jobs, 1U);
}

TEST_F(KnownTime, AJobThatEndsDuringAnOutagePaysUntilItsEnd) {
  const JobId brief = start_one(), longer = start_one();
  pass(1000);
  Report late = report("n1", NotifyKind::kFinish, brief);
  late.usage.wall_ms = 1000;
  outage(100'000);
  boot("n1");
  notify("n1", {late});
  EXPECT_EQ(budget_s(), 1U);
  finish(longer, 101'000);
  EXPECT_EQ(budget_s(), 102U) << "the other one has run throughout";
  EXPECT_EQ(ledger_s(), 102U);
}

TEST_F(KnownTime, ARequeuedJobDoesNotPayUntilTheEndOfAnEarlierStep) {
  step_clock(kDayMs);
  const JobId id = start_one();
  const JobId step = start_step(id);
  pass(2000);
  finish(step, 2000);
  finish(id, 2000);
  step_clock(-kDayMs);
  ASSERT_EQ(order(root(), JobAction::kRequeue, id), 0);
  start_again(id, {"n1"});
  pass(1000);
  Report late = report("n1", NotifyKind::kFinish, id);
  late.usage.wall_ms = 1000;
  outage(100'000);
  boot("n1");
  notify("n1", {late});
  EXPECT_EQ(budget_s(), 3U);
}

TEST_F(KnownTime, AJobThatStartsAfterAnOutagePaysFromItsStart) {
  const JobId id = run(alice(), a_job()).job;
  dispatch(plan(id, {"n1"}));
  outage(100'000);
  boot("n1");
  notify("n1", {report("n1", NotifyKind::kStart, id)});
  pass(3000);
  finish(id, 3000);
  EXPECT_EQ(budget_s(), 3U);
}

// As after a restore, whose outage begins at the backup.
TEST_F(KnownTime, ALostJobDoesNotPayForAnOutage) {
  const JobId id = start_one();
  pass(16'000);
  outage(kDayMs);
  pass(20'000);
  boot("n1");
  end(id, JobState::kLost);
  EXPECT_EQ(budget_s(), 16U);
  EXPECT_EQ(used_seconds(ledger_row().failed, "cpu"), 16U);
}

TEST_F(KnownTime, ALostJobDoesNotPayAfterAnOutageWhoseLengthIsHidden) {
  const JobId id = start_one();
  pass(16'000);
  outage(1);
  pass(8000);
  boot("n1");
  end(id, JobState::kLost);
  EXPECT_EQ(budget_s(), 16U);
}

TEST_F(KnownTime, ALostJobDoesNotPayWhileItsHostIsUnreachable) {
  const JobId rebooted = start_one();
  start(a_job(), {"n2"});
  pass(10'000);
  silence("n1");
  silence("n2");
  pass(500'000);
  give_up(HostAction::kFenced, "n2");
  EXPECT_EQ(budget_s(), 10U);
  boot("n1", "second");
  end(rebooted, JobState::kLost);
  EXPECT_EQ(budget_s(), 20U);
}

TEST_F(KnownTime, TheMeasuredTimeHoldsIfAStepLooksLikeAnOutage) {
  const JobId id = start_one(60);
  outage(kDayMs);
  boot("n1");
  const JobId step = start_step(id);
  EXPECT_EQ(job(step).spec.time_limit_s, 60U);
  finish(step, 1000);
  finish(id, 3000);
  EXPECT_EQ(job(id).end_ms - job(id).start_ms, 3000);
  EXPECT_EQ(budget_s(), 3U);
}

TEST_F(KnownTime, AStepWithinAnOutageIsNotTakenForAGracePeriod) {
  const JobId id = start_one();
  pass(10'000);
  outage(5000);  // of which 4 s were a step forward
  boot("n1");
  finish(id, 11'000, JobState::kTimeout);
  EXPECT_EQ(budget_s(), 11U);
}

TEST_F(KnownTime, TheMeasuredTimeHoldsIfAStepBackHidesAnOutage) {
  const JobId id = start_one();
  pass(5000);
  finish(id, 50'000);
  EXPECT_EQ(job(id).end_ms - job(id).start_ms, 50'000);
  EXPECT_EQ(budget_s(), 50U);
  EXPECT_EQ(ledger_s(), 50U);
}

}  // namespace
}  // namespace xce::state
