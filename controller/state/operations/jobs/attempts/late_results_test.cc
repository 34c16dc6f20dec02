// Results that arrive after the controllers have assumed an outcome.
#include <cstdint>

#include "controller/state/testing/attempts_testutil.h"
#include "model/codes/signals.h"

namespace xce::state {
namespace {

constexpr int64_t kLateRunMs = 10'000, kLateOutageMs = 300'000;

class LateResults : public testing::Test, public AttemptCluster {
 protected:
  LateResults() : AttemptCluster(2, since(kVersion08)) {}

  // The host falls silent, and is given up.
  void lose(HostAction evidence = HostAction::kTimeOut) {
    started_ms = time_ms;
    silence("n1");
    pass(kLateOutageMs);
    ASSERT_EQ(give_up(evidence, "n1"), 0);
  }
  Report result(JobId id, JobState outcome, int64_t ran_ms = kLateRunMs) const {
    Report item = report("n1", NotifyKind::kFinish, id);
    item.outcome = outcome;
    item.exit_code = outcome == JobState::kCompleted ? 0 : 3;
    item.time_ms = started_ms + ran_ms;
    item.usage.wall_ms = static_cast<uint64_t>(ran_ms);
    item.stdout_file = "/out";
    return item;
  }
  JobState state_after(JobId id, JobState outcome, int64_t ran_ms = kLateRunMs) {
    pass(kLateOutageMs);
    notify("n1", {result(id, outcome, ran_ms)});
    return job(id).state;
  }

  int64_t started_ms = 0;
};

TEST_F(LateResults, CorrectALostJob) {
  const JobId id = start(a_job(), {"n1"});
  lose();
  EXPECT_EQ(job(id).state, JobState::kLost);
  EXPECT_EQ(state_after(id, JobState::kFailed), JobState::kFailed);
  EXPECT_EQ(job(id).exit_code, 3);
  EXPECT_EQ(job(id).end_ms, started_ms + kLateRunMs);
  EXPECT_TRUE(job(id).reason.is(code::kResultArrivedLate));
  EXPECT_EQ(state_after(id, JobState::kCompleted), JobState::kFailed) << "an observed one is final";
}

TEST_F(LateResults, CorrectAnAssumedTimeout) {
  JobSpec spec = a_job();
  spec.time_limit_s = 60;
  const JobId id = start(spec, {"n1"});
  lose(HostAction::kOverdue);
  EXPECT_EQ(job(id).state, JobState::kTimeout);
  EXPECT_EQ(state_after(id, JobState::kCompleted), JobState::kCompleted);
  EXPECT_EQ(job(id).why, Why::kNone);
}

TEST_F(LateResults, TheEndOfAScriptThatWasKilledCorrectsNothing) {
  const JobId id = start(a_job(), {"n1"});
  lose();
  EXPECT_EQ(state_after(id, JobState::kKilled), JobState::kLost);
}

TEST_F(LateResults, OneInAJoinKeepsTheJobFromRestarting) {
  const JobId id = start(job_with(/*requeue=*/true), {"n1"});
  lose(HostAction::kFenced);
  ASSERT_EQ(job(id).state, JobState::kPending);
  Join join;
  join.role = Role::kWorker;
  join.host = host("n1").attrs;
  join.instance = 1;
  join.results = {result(id, JobState::kCompleted)};
  ASSERT_EQ(run(a_daemon(Role::kWorker, "n1"), join).status, 0);
  const Job corrected = job(id);
  EXPECT_EQ(corrected.state, JobState::kCompleted);
  EXPECT_EQ(corrected.start_ms, started_ms);
  EXPECT_LE(corrected.eligible_ms, corrected.start_ms);
  EXPECT_EQ(corrected.allocs.front().host, "n1");
  EXPECT_EQ(corrected.stdout_file.get(), "/out");
  EXPECT_TRUE(corrected.attempts->earlier.empty());
  notify("n1", join.results);
  EXPECT_EQ(job(id).modify_index, corrected.modify_index);
}

TEST_F(LateResults, UndoNeitherARequeueNorARestart) {
  const JobId requeued = start(a_job(), {"n1"}), restarted = start(job_with(true), {"n1"});
  lose(HostAction::kFenced);
  ASSERT_EQ(order(alice(), JobAction::kRequeue, requeued), 0);
  const Report old = result(restarted, JobState::kCompleted);
  start_again(restarted, {"n2"});
  notify("n1", {old});
  EXPECT_EQ(job(restarted).state, JobState::kRunning);
  EXPECT_EQ(state_after(requeued, JobState::kCompleted), JobState::kPending);
}

TEST_F(LateResults, ARequeueWaitsForTheRealEnd) {
  const JobId id = start(a_job(), {"n1"});
  lose();
  const Report real_end = result(id, JobState::kKilled);
  ASSERT_EQ(order(alice(), JobAction::kRequeue, id), 0);
  EXPECT_EQ(order(root(), JobAction::kRelease, id), E_XCE_INVALID);
  EXPECT_EQ(job(id).state, JobState::kHeld);
  notify("n1", {real_end});
  EXPECT_EQ(job(id).state, JobState::kPending);
}

TEST_F(LateResults, AScriptThatOutlivedItsStepsDoesNotComplete) {
  const JobId before = start(a_job()), after = start(a_job()), alone = start(a_job());
  start_step(before);
  start_step(after);
  lose();
  EXPECT_EQ(state_after(before, JobState::kCompleted), JobState::kCompleted);
  EXPECT_EQ(state_after(after, JobState::kCompleted, kLateOutageMs + 1), JobState::kLost);
  EXPECT_EQ(state_after(alone, JobState::kCompleted, kLateOutageMs + 1), JobState::kCompleted);
}

TEST_F(LateResults, AScriptWhoseRequestWasRefusedDoesNotComplete) {
  const JobId id = start(a_job(), {"n1"});
  lose();
  Command command;
  command.who = alice();
  command.op = a_job();
  command.origin_job = id;
  command.origin_attempt = 1;
  EXPECT_EQ(apply({command}).results[0].status, E_XCE_STALE);
  EXPECT_EQ(state_after(id, JobState::kCompleted, kLateOutageMs + 1), JobState::kLost);
}

TEST_F(LateResults, CorrectAnAttemptThatStillHoldsItsOtherHosts) {
  Recovery recovery;
  recovery.expedite = true;  // so it waits for all its steps
  const JobId id = start(job_with(/*requeue=*/true, recovery)), step = start_step(id);
  lose(HostAction::kFenced);
  ASSERT_EQ(job(id).state, JobState::kRunning);
  ASSERT_TRUE(has_hosts(job(step + 1).state));
  EXPECT_EQ(state_after(id, JobState::kCompleted), JobState::kCompleted);
  EXPECT_EQ(job(id).end_ms, started_ms + kLateRunMs);
  EXPECT_EQ(job(id).desired, Desired::kRun);
  EXPECT_TRUE(job(id).reason.is(code::kResultArrivedLate));
  EXPECT_TRUE(job(id).attempts->earlier.empty());
}

TEST_F(LateResults, DoNotUndoARequeueOfAnAttemptThatStillHoldsHosts) {
  Recovery recovery;
  recovery.expedite = true;
  const JobId id = start(job_with(/*requeue=*/true, recovery)), step = start_step(id);
  lose(HostAction::kFenced);
  ASSERT_EQ(order(alice(), JobAction::kRequeue, id), 0);
  EXPECT_EQ(state_after(id, JobState::kCompleted), JobState::kRunning);
  end(step + 1, JobState::kKilled);
  EXPECT_EQ(job(id).state, JobState::kPending);
}

}  // namespace
}  // namespace xce::state
