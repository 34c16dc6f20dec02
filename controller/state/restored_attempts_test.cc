// What a restored cluster does about work that the lost cluster may have continued.
#include "controller/state/operations/jobs/attempts/restored_attempts.h"

#include <cstdint>
#include <memory>
#include <utility>

#include "controller/state/restore.h"
#include "controller/state/testing/attempts_testutil.h"
#include "model/codes/restores.h"
#include "model/codes/site.h"
#include "model/codes/worker.h"
#include "model/types/attempt_numbers.h"
#include "model/types/pauses.h"

namespace xce::state {
namespace {

constexpr int64_t kHourMs = 3'600'000;

class RestoredAttempts : public ::testing::Test, public AttemptCluster {
 protected:
  RestoredAttempts() : AttemptCluster(2, since(kVersion06)) {}

  std::unique_ptr<State> restored_after(int64_t age_ms) const {
    RestoreOptions how;
    how.now_ms = time_ms + age_ms;
    how.index = restored_index(index, how.now_ms);
    how.backup_cluster_id = 7;
    return restore(state, how).value();
  }
  void restore_after(int64_t age_ms) {
    state.swap(*restored_after(age_ms));
    index = state.applied();
    time_ms += age_ms + 1000;
    join_scheduler("s", 1);
  }
  void rejoin(bool lease_expired) {
    Join join;
    join.role = Role::kWorker;
    join.host = host("n1").attrs;
    join.instance = host("n1").instance;
    join.lease_expired = lease_expired;
    ASSERT_EQ(run(a_daemon(Role::kWorker, "n1"), join).status, 0);
  }
  void step_clock(int64_t step_ms) {
    Entry entry;
    entry.time_ms = time_ms += step_ms;
    entry.clock_offset_ms = state.ledger().head().clock_offset_ms + step_ms;
    state.apply(++index, entry);
  }
  void submit_largest_array() {
    JobSpec array = a_job();
    for (uint32_t task = 0; task < kMaxArrayTasks; ++task) array.array.push_back(task);
    ASSERT_EQ(run(root(), array).status, 0);
  }
  JobId start_with_retry() {
    Recovery recovery;
    recovery.retries = 1;
    return start(job_with(/*requeue=*/true, recovery), {"n1"});
  }
  void report_end(JobId id, JobState outcome, int64_t end_ms) {
    Report item = report("n1", NotifyKind::kFinish, id);
    item.outcome = outcome;
    item.exit_code = 1;
    item.time_ms = end_ms;
    if (outcome == JobState::kLost) item.message = code::kAttemptUnknownToWorker("n1");
    notify("n1", {item});
  }
};

TEST_F(RestoredAttempts, ALostOneIsNotRequeuedButItsJobKeepsTheOption) {
  const JobId id = start_with_retry();
  restore_after(kHourMs);
  report_end(id, JobState::kLost, time_ms);
  EXPECT_EQ(job(id).state, JobState::kLost);
  EXPECT_TRUE(job(id).reason.is(code::kEndedAfterBackup)) << job(id).reason.text();
  EXPECT_TRUE(job(id).spec.requeue);
}

TEST_F(RestoredAttempts, TheNextAttemptSkipsTheNumbersOfTheLostCluster) {
  const JobId id = start_with_retry();
  restore_after(kHourMs);
  report_end(id, JobState::kLost, time_ms);
  ASSERT_EQ(order(alice(), JobAction::kRequeue, id), 0);
  start_again(id, {"n1"});
  EXPECT_EQ(job(id).attempt, kRestoreAttempts + 2);
  report_end(id, JobState::kLost, time_ms);
  EXPECT_EQ(job(id).state, JobState::kPending) << "this attempt was not restored";
}

TEST_F(RestoredAttempts, AFinishedOneKeepsItsNumberThroughEachRestore) {
  upgrade_to(kVersion08);
  worker_release = "0.8.0";
  boot("n1");
  const JobId id = start(a_job(), {"n1"});
  end(id, JobState::kCompleted);
  restore_after(kHourMs);
  restore_after(kHourMs);
  EXPECT_EQ(job(id).attempt, 1U);
  ASSERT_EQ(order(alice(), JobAction::kRequeue, id), 0);
  Command command;
  command.who = alice();
  command.op = a_job();
  command.origin_job = id;
  command.origin_attempt = 2;
  EXPECT_EQ(apply({command}).results[0].status, E_XCE_STALE) << "the lost cluster has started it";
  start_again(id, {"n1"});
  EXPECT_EQ(job(id).attempts->earlier.back().number, 1U);
  EXPECT_EQ(job(id).attempt, 2 * kRestoreAttempts + 2);
  EXPECT_EQ(attempt_number(job(id)), 2U);
}

TEST_F(RestoredAttempts, OneThatItsLeaseHasPausedIsSuspendedUntilAUserResumesIt) {
  upgrade_to(kVersion08);
  const JobId id = start_with_retry(), step = start_step(id), plain = start(a_job(), {"n1"});
  restore_after(kHourMs);
  rejoin(/*lease_expired=*/true);
  for (const JobId each : {id, step}) {
    EXPECT_EQ(job(each).desired, Desired::kSuspend);
    EXPECT_TRUE(is_paused(job(each)));
  }
  EXPECT_EQ(job(plain).desired, Desired::kRun) << "it cannot have restarted";
  notify("n1", {report("n1", NotifyKind::kStop, id)});
  EXPECT_TRUE(job(id).reason.is(code::kRestoredSuspended));
  ASSERT_EQ(order(alice(), JobAction::kResume, id), 0);
  rejoin(/*lease_expired=*/true);
  for (const JobId each : {id, step}) {
    EXPECT_EQ(job(each).desired, Desired::kRun);
    EXPECT_FALSE(is_paused(job(each)));
  }
}

TEST_F(RestoredAttempts, OneWhoseLeaseHasOutlastedTheRestoreContinues) {
  upgrade_to(kVersion08);
  const JobId id = start_with_retry();
  restore_after(1000);
  rejoin(/*lease_expired=*/false);
  rejoin(/*lease_expired=*/true);  // in a later outage
  EXPECT_EQ(job(id).desired, Desired::kRun);
}

TEST_F(RestoredAttempts, TheRetryOfOneThatEndedBeforeTheRestoreIsHeld) {
  const JobId id = start_with_retry();
  const int64_t backup_ms = time_ms;
  restore_after(kHourMs);
  report_end(id, JobState::kFailed, backup_ms + 1000);
  EXPECT_EQ(job(id).state, JobState::kHeld);
  EXPECT_TRUE(job(id).reason.is(code::kRestoredHeld)) << job(id).reason.text();
}

// A step back of the clock has made ten minutes between the backup and the restore look like five
// seconds, so the measured run time does not fit between the start and the present.
TEST_F(RestoredAttempts, TheRetryIsHeldEvenIfTheEndIsMovedToThePresent) {
  const JobId id = start_with_retry();
  restore_after(5000);
  Report item = report("n1", NotifyKind::kFinish, id);
  item.outcome = JobState::kFailed;
  item.exit_code = 1;
  item.time_ms = time_ms - 60'000;
  item.usage.wall_ms = 540'000;
  notify("n1", {item});
  EXPECT_EQ(job(id).state, JobState::kHeld);
}

TEST_F(RestoredAttempts, OneWhoseStartWasNotReportedEndsWhenItReallyDid) {
  const JobId id = run(alice(), a_job()).job;
  dispatch(plan(id, {"n1"}));
  const int64_t placed_ms = job(id).placed_ms;
  time_ms += 50'000;
  step_clock(0);
  restore_after(kHourMs);
  Report item = report("n1", NotifyKind::kFinish, id);
  item.time_ms = placed_ms + 60'000;
  item.usage.wall_ms = 60'000;
  notify("n1", {item});
  EXPECT_EQ(job(id).end_ms, placed_ms + 60'000);
}

TEST_F(RestoredAttempts, OneThatWasInItsPrologIsRetriedIfItFailsAfterTheRestore) {
  JobSpec spec = a_job();
  Recovery recovery;
  recovery.retries = 1;
  spec.recovery = recovery;
  const JobId id = run(alice(), spec).job;
  dispatch(plan(id, {"n1"}));
  time_ms += 50'000;
  step_clock(0);
  restore_after(2000);
  time_ms += 10'000;
  Report item = report("n1", NotifyKind::kFinish, id);
  item.outcome = JobState::kFailed;
  item.exit_code = 1;
  item.time_ms = time_ms;
  item.usage.wall_ms = 5000;
  notify("n1", {item});
  EXPECT_EQ(job(id).state, JobState::kPending) << job(id).reason.text();
}

TEST_F(RestoredAttempts, AnOwnersHoldReplacesThatOfTheRestore) {
  const JobId id = run(alice(), a_job()).job;
  restore_after(kHourMs);
  ASSERT_TRUE(job(id).reason.is(code::kRestoredHeld));
  ASSERT_EQ(order(alice(), JobAction::kHold, id), 0);
  EXPECT_EQ(job(id).state, JobState::kHeld);
  EXPECT_FALSE(job(id).reason.is(code::kRestoredHeld));
}

TEST_F(RestoredAttempts, OneInItsEpilogIsHeldEvenIfTheRestoresClockIsBehind) {
  Join join{Role::kWorker, host("n1").attrs, 1, 30000};
  join.host.has_epilog = true;
  run(a_daemon(Role::kWorker, "n1"), join);
  const JobId id = start_with_retry();
  report_end(id, JobState::kFailed, time_ms);
  ASSERT_TRUE(is_completing(job(id)));
  restore_after(-60'000);
  Report epilog = report("n1", NotifyKind::kChkpt, 0);
  epilog.site_event = SiteEvent::kEpilogEnded;
  epilog.site_job = id;
  epilog.attempt = 1;
  notify("n1", {epilog});
  EXPECT_EQ(job(id).state, JobState::kHeld);
}

TEST_F(RestoredAttempts, OneThatRanAcrossTheRestoreIsRetried) {
  const JobId id = start_with_retry();
  restore_after(kHourMs);
  report_end(id, JobState::kFailed, time_ms);
  EXPECT_EQ(job(id).state, JobState::kPending);
}

TEST_F(RestoredAttempts, OneThatRanAcrossTheRestoreIsRetriedAfterAStepBack) {
  const JobId id = start_with_retry();
  restore_after(kHourMs);
  step_clock(-kHourMs / 2);
  report_end(id, JobState::kFailed, time_ms);
  EXPECT_EQ(job(id).state, JobState::kPending);
}

TEST_F(RestoredAttempts, OneThatEndedBeforeTheRestoreIsHeldAfterAStepForward) {
  const JobId id = start_with_retry();
  restore_after(kHourMs);
  step_clock(kHourMs);
  report_end(id, JobState::kFailed, time_ms - 60'000);
  EXPECT_EQ(job(id).state, JobState::kHeld);
}

TEST_F(RestoredAttempts, OneIsNotOverdueBecauseItsLimitMayHaveRisen) {
  JobSpec spec = a_job();
  spec.time_limit_s = 60;
  const JobId id = start(spec, {"n1"});
  restore_after(kHourMs);
  silence("n1");
  give_up(HostAction::kOverdue, "n1");
  EXPECT_EQ(job(id).state, JobState::kRunning);
}

TEST_F(RestoredAttempts, AStepForwardDoesNotMakeTheRestoreOlder) {
  restore_after(kHourMs);
  const int64_t age_ms = time_ms - state.lineage().restored_ms;
  step_clock(kHourMs);
  EXPECT_EQ(time_ms - state.lineage().restored_ms, age_ms);
}

TEST_F(RestoredAttempts, OneThatWasBeingRequeuedIsHeld) {
  const JobId id = start_with_retry();
  ASSERT_EQ(order(alice(), JobAction::kRequeue, id), 0);
  restore_after(kHourMs);
  report_end(id, JobState::kLost, time_ms);
  EXPECT_EQ(job(id).state, JobState::kHeld);
}

TEST_F(RestoredAttempts, AReportFromBeforeTheRestoreDoesNotEndANewAttempt) {
  const JobId id = run(alice(), a_job()).job;
  dispatch(plan(id, {"n1"}));
  Report item = report("n1", NotifyKind::kFinish, id);
  item.inherited = true;
  notify("n1", {item});
  EXPECT_EQ(job(id).state, JobState::kStarting);
}

TEST_F(RestoredAttempts, ALaterRestoreOfOneBackupSkipsTheNumbersOfAnEarlierOne) {
  submit_largest_array();
  const auto first = restored_after(kHourMs);
  const auto second = restored_after(kHourMs + 1000);
  EXPECT_GE(second->next_job(), first->next_job() + kMaxArrayTasks);
  EXPECT_GT(second->scheduler().epoch, first->scheduler().epoch);
  EXPECT_GT(second->applied(), first->applied());
  EXPECT_GT(second->lineage().restored_ms, first->lineage().restored_ms);
}

TEST_F(RestoredAttempts, AClusterWithAUsualRateOfJobIdsKeepsThemWithin31Bits) {
  submit_largest_array();
  pass(kHourMs);
  run(alice(), a_job());
  EXPECT_LE(restored_after(kHourMs * 24 * 13)->next_job(), uint64_t{INT32_MAX});
  EXPECT_EQ(restored_after(kHourMs + 1000)->next_job(), restored_after(kHourMs)->next_job() + 1000);
}

TEST_F(RestoredAttempts, TheJobIdsThatARestoreHasSkippedAreNotAHighRate) {
  run(alice(), a_job());
  restore_after(1000);
  EXPECT_EQ(restored_after(kHourMs + 1000)->next_job(), restored_after(kHourMs)->next_job() + 1000);
}

TEST_F(RestoredAttempts, SmallJobIdsFitInto31BitsHoweverOldTheBackupIs) {
  RestoreOptions how;
  how.now_ms = time_ms + 1000 * kHourMs;
  how.index = restored_index(index, how.now_ms);
  how.small_job_ids = true;
  EXPECT_EQ(restore(state, how).value()->next_job(), state.next_job() + kRestoreJobIds);
}

TEST_F(RestoredAttempts, AWrongClockStillRaisesEveryNumber) {
  for (const int64_t age_ms : {-time_ms + 1, -kHourMs, int64_t{1} << 50}) {
    const auto restored = restored_after(age_ms);
    EXPECT_GE(restored->next_job(), state.next_job() + kRestoreJobIds);
    EXPECT_GE(restored->applied(), index + kRestoreIndexes);
    EXPECT_LT(std::max(restored->next_job(), restored->applied()), uint64_t{1} << 53);
  }
}

TEST_F(RestoredAttempts, TheFounderStaysTheSameOverRestores) {
  restore_after(kHourMs);
  Entry entry{since(kVersion06), time_ms, {}};
  entry.cluster_id = 8;
  state.apply(++index, entry);
  EXPECT_EQ(state.lineage().cluster_id, 8U);
  restore_after(kHourMs);
  EXPECT_EQ(state.lineage().cluster_id, 0U);
  EXPECT_EQ(state.lineage().founder_id, 7U);
  EXPECT_TRUE(state.lineage().may_descend_from(7));
  EXPECT_TRUE(state.lineage().may_descend_from(8));
  EXPECT_FALSE(state.lineage().may_descend_from(9));
}

TEST_F(RestoredAttempts, NoJobCanDependOnAJobThatTheBackupLacks) {
  const JobId before = run(alice(), a_job()).job;
  restore_after(kHourMs);
  const JobId after = run(alice(), a_job()).job;
  const auto depend_on = [this](JobId id) {
    JobSpec spec = a_job();
    spec.dependencies = std::vector<Dependency>{{DependencyKind::kAfterOk, id}};
    return run(alice(), std::move(spec)).message;
  };
  EXPECT_TRUE(depend_on(before + 1).is(code::kDependencyOnDiscardedJob));
  EXPECT_TRUE(depend_on(after - 1).is(code::kDependencyOnDiscardedJob));
  EXPECT_EQ(depend_on(before), "");
  EXPECT_EQ(depend_on(after), "");
}

}  // namespace
}  // namespace xce::state
