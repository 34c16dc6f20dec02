// Attempts whose script's shepherd decides whether they were stopped.
#include "model/types/verdicts.h"

#include <csignal>

#include "controller/state/testing/attempts_testutil.h"
#include "model/codes/steps.h"
#include "model/codes/worker.h"

namespace xce::state {
namespace {

class Verdicts : public testing::Test {
 protected:
  explicit Verdicts(ClusterVersion version = since(kVersion07)) : c(0, version) {
    boot("n1", "0.7.0");
    boot("n2", "0.7.0");
    boot("old", "0.6.0");
  }
  void boot(const std::string& name, const std::string& release, const std::string& id = "first") {
    c.worker_release = release;
    c.boot(name, id);
  }
  void start(uint32_t grace_s = 10, const std::vector<std::string>& hosts = {"n1", "n2"}) {
    Recovery recovery;
    recovery.grace_s = grace_s;
    JobSpec spec = AttemptCluster::job_with(true, recovery);
    spec.time_limit_s = 600;
    id = c.start(spec, hosts);
    step = c.start_step(id);
  }
  void stopping(StopCause cause, bool in_notice = false, const std::string& host = "") {
    Report item = c.report("n1", NotifyKind::kStopping, id);
    item.stop_cause = cause;
    item.in_notice = in_notice;
    item.stop_host = host;
    c.notify("n1", {item});
  }
  Result request_step(uint32_t attempt = 1, uint32_t time_limit_s = 0,
                      const std::vector<std::string>& hosts = {}) {
    JobSpec spec = a_job();
    spec.time_limit_s = time_limit_s;
    spec.step = std::make_shared<const Step>(Step{id, hosts, attempt});
    return c.run(alice(), spec);
  }
  JobState state_after(JobState outcome) {
    c.end(id, outcome);
    for (JobId each = id + 1; c.state.job(each) != nullptr; ++each)
      if (has_hosts(c.job(each).state)) c.end(each, JobState::kKilled);
    return c.job(id).state;
  }
  void preempt_with_notice() {
    Queue queue;
    queue.preempt_notice_s = 25;
    c.change_queue(bit_of(QueueChange::preempt_notice_s), queue);
    c.preempt(id);
  }

  AttemptCluster c;
  JobId id = 0, step = 0;
};

class VerdictsOnOrders : public Verdicts, public testing::WithParamInterface<std::string> {
 protected:
  StopCause order_stop() {
    if (GetParam() == "preemption") c.preempt(id);
    if (GetParam() == "hang") c.about(controller(), JobAction::kHung, id, 1);
    if (GetParam() == "kill") c.order(alice(), JobAction::kKill, id);
    if (GetParam() == "reboot") boot("n2", "0.7.0", "second");
    EXPECT_EQ(c.job(id).desired, Desired::kKill);
    return c.job(id).attempts->stop;
  }
};

TEST_P(VerdictsOnOrders, StepsAreStoppedOrRefusedOnlyAfterTheVerdict) {
  start();
  const StopCause cause = order_stop();
  EXPECT_EQ(c.job(step).desired, Desired::kRun);
  const JobId late = request_step().job;
  ASSERT_NE(late, 0U);
  EXPECT_EQ(c.job(late).reason, code::kStepAwaitsVerdict(id));
  EXPECT_EQ(c.job(late).state, JobState::kPending);
  EXPECT_EQ(request_step(/*attempt=*/0).message, code::kStepJobBeingKilled(id));
  stopping(cause);
  EXPECT_EQ(c.job(step).desired, Desired::kKill);
  EXPECT_EQ(c.job(late).state, JobState::kKilled);
  EXPECT_EQ(request_step().message, code::kStepJobBeingKilled(id));
  EXPECT_EQ(state_after(JobState::kKilled),
            GetParam() == "kill" ? JobState::kKilled : JobState::kPending);
}

TEST_P(VerdictsOnOrders, AScriptThatHasExitedCompletesWhateverTheClocksSay) {
  start();
  order_stop();
  request_step();
  c.time_ms += 5000;
  EXPECT_EQ(state_after(JobState::kCompleted), JobState::kCompleted);
}

INSTANTIATE_TEST_SUITE_P(Causes, VerdictsOnOrders,
                         testing::Values("preemption", "hang", "kill", "reboot"));

TEST_F(Verdicts, DependOnTheReleaseOfTheFirstHost) {
  EXPECT_TRUE(c.job(c.start(a_job(), {"n1", "old"})).by_verdict);
  EXPECT_FALSE(c.job(c.start(a_job(), {"old", "n1"})).by_verdict);
}

TEST_F(Verdicts, ATimeLimitIsInTheLogFromItsBeginning) {
  start();
  stopping(StopCause::kTimeLimit);
  EXPECT_EQ(c.job(id).attempts->stop, StopCause::kTimeLimit);
  EXPECT_EQ(state_after(JobState::kTimeout), JobState::kTimeout);
}

TEST_F(Verdicts, AJobThatHasTimedOutShowsNoOrderToStop) {
  JobSpec spec = a_job();
  spec.time_limit_s = 600;
  id = c.start(spec, {"n1"});
  stopping(StopCause::kTimeLimit);
  EXPECT_EQ(c.job(id).desired, Desired::kKill);
  EXPECT_EQ(state_after(JobState::kTimeout), JobState::kTimeout);
  EXPECT_EQ(c.job(id).desired, Desired::kRun);
}

TEST_F(Verdicts, AStopThatSrunHasRequestedNamesTheHostAndKeepsItsSigterm) {
  start(/*grace_s=*/0);
  stopping(StopCause::kHostLost, /*in_notice=*/false, "n2");
  EXPECT_EQ(c.job(id).attempts->lost_host, "n2");
  EXPECT_EQ(c.job(id).kill_signal, 0);
  c.end(step + 1, JobState::kLost);
  EXPECT_EQ(c.job(step).kill_signal, SIGKILL);
  EXPECT_EQ(state_after(JobState::kLost), JobState::kPending);
}

TEST_F(Verdicts, OnlyAnInheritedTimeLimitOnAnOldWorkerStopsTheJob) {
  start(10, {"n1", "old"});
  c.end(request_step(1, /*time_limit_s=*/5, {"old"}).job, JobState::kTimeout);
  c.end(request_step(/*attempt=*/0, 0, {"old"}).job, JobState::kTimeout);
  c.end(request_step(1, 0, {"n1"}).job, JobState::kTimeout);  // at a limit that it had itself
  EXPECT_EQ(c.job(id).desired, Desired::kRun);
  c.end(request_step(1, /*time_limit_s=*/900, {"old"}).job, JobState::kTimeout);
  EXPECT_EQ(c.job(id).desired, Desired::kKill);
  stopping(StopCause::kTimeLimit);
  EXPECT_EQ(state_after(JobState::kKilled), JobState::kTimeout);
  EXPECT_EQ(c.job(id).reason, code::kEndedAtTimeLimit(600U));
}

TEST_F(Verdicts, OnlyTheScriptsStepsAwaitTheVerdictOnItsTimeLimit) {
  start();
  const JobId inside = request_step().job;
  EXPECT_TRUE(c.job(inside).by_verdict);
  EXPECT_FALSE(c.job(request_step(/*attempt=*/0).job).by_verdict);
  EXPECT_EQ(c.job(inside).attempts->stopping_ms, 0);
  stopping(StopCause::kTimeLimit);
  EXPECT_NE(c.job(inside).attempts->stopping_ms, 0);
  id = c.start(a_job(), {"old", "n1"});
  EXPECT_FALSE(c.job(request_step().job).by_verdict);
}

TEST_F(Verdicts, TheStepsTimeOutWithAScriptThatHasMissedARaise) {
  start();
  c.time_ms += 60'000;
  stopping(StopCause::kTimeLimit);
  EXPECT_LE(c.job(step).spec.time_limit_s, 60U);
  c.order(root(), JobAction::kSuspend, id);
  EXPECT_EQ(c.job(step).desired, Desired::kRun);
}

TEST_F(Verdicts, AnyStopLetsTheStepsReachTheirTimeLimit) {
  start(/*grace_s=*/0);
  step = request_step().job;
  c.preempt(id);
  stopping(StopCause::kPreempted);
  EXPECT_EQ(earliest_timeout_s(c.job(step)), 0U);
  EXPECT_EQ(c.job(step).spec.time_limit_s, 600U);
}

TEST_F(Verdicts, AScriptCanStartStepsAfterItsTimeLimitUntilItIsCancelled) {
  start();
  c.time_ms += 600'000;
  const JobId before_report = request_step().job;
  stopping(StopCause::kTimeLimit);
  const JobId after_report = request_step().job;
  ASSERT_NE(after_report, 0U);
  stopping(StopCause::kTimeLimit);  // a restarted worker repeats it
  for (const JobId each : {before_report, after_report}) {
    EXPECT_EQ(c.job(each).state, JobState::kStarting);
    EXPECT_EQ(c.job(each).desired, Desired::kRun);
    EXPECT_EQ(c.job(each).spec.time_limit_s, 1U);
  }
  c.order(alice(), JobAction::kKill, id);
  EXPECT_EQ(c.job(after_report).desired, Desired::kKill);
  EXPECT_EQ(request_step().message, code::kStepJobBeingKilled(id));
}

TEST_F(Verdicts, ANoticeSignalsTheStepsOnceAndAllowsNewOnes) {
  start();
  preempt_with_notice();
  EXPECT_EQ(c.job(step).signals, 0);
  for (int repeat = 0; repeat < 2; ++repeat) stopping(StopCause::kPreempted, /*in_notice=*/true);
  EXPECT_EQ(c.job(step).signals, 1);
  EXPECT_EQ(c.job(step).signal, SIGTERM);
  EXPECT_EQ(c.job(step).desired, Desired::kRun);
  EXPECT_EQ(request_step().status, 0);
  stopping(StopCause::kPreempted);
  EXPECT_EQ(c.job(step).desired, Desired::kKill);
  EXPECT_EQ(state_after(JobState::kKilled), JobState::kPending);
  EXPECT_EQ(c.job(id).attempts->stopping_ms, 0);
}

TEST_F(Verdicts, ACancelOrALostHostEndsANotice) {
  for (const bool cancel : {true, false}) {
    start();
    preempt_with_notice();
    stopping(StopCause::kPreempted, /*in_notice=*/true);
    if (cancel)
      c.order(alice(), JobAction::kKill, id);
    else
      boot("n2", "0.7.0", "second");
    EXPECT_EQ(c.job(id).attempts->notice_s, 0U);
    EXPECT_EQ(c.job(step).desired, Desired::kKill);
    state_after(JobState::kKilled);
  }
}

class VerdictsOf08 : public Verdicts {
 protected:
  VerdictsOf08() : Verdicts(since(kVersion08)) {}
};

TEST_F(VerdictsOf08, AScriptThatExitsInANoticeKeepsItsResultIfNoStepWasSignalled) {
  for (const JobState outcome : {JobState::kCompleted, JobState::kFailed}) {
    start();
    c.end(step, JobState::kCompleted);
    c.end(step + 1, JobState::kCompleted);
    preempt_with_notice();
    stopping(StopCause::kPreempted, /*in_notice=*/true);
    EXPECT_EQ(state_after(outcome), outcome);
  }
}

TEST_F(VerdictsOf08, AScriptThatExitsAfterItsStepWasSignalledIsPreempted) {
  start();
  preempt_with_notice();
  stopping(StopCause::kPreempted, /*in_notice=*/true);
  c.end(step, JobState::kCompleted);
  c.end(step + 1, JobState::kCompleted);
  EXPECT_EQ(state_after(JobState::kCompleted), JobState::kPending);
  EXPECT_EQ(c.job(id).attempts->earlier.back().why, Why::kPreempted);
}

TEST_F(VerdictsOf08, StepsGetSigtermAndTheDefaultGracePeriodAtTheTimeLimit) {
  JobSpec spec = a_job();
  spec.time_limit_s = 600;
  id = c.start(spec);
  step = c.start_step(id);
  stopping(StopCause::kTimeLimit);
  c.end(id, JobState::kTimeout);
  EXPECT_EQ(c.job(step).desired, Desired::kKill);
  EXPECT_EQ(c.job(step).kill_signal, 0);
  EXPECT_EQ(c.job(id).state, JobState::kRunning);
  c.end(step, JobState::kKilled);
  c.end(step + 1, JobState::kKilled);
  EXPECT_EQ(c.job(id).state, JobState::kTimeout);
}

class VerdictsInOldClusters : public Verdicts {
 protected:
  VerdictsInOldClusters() : Verdicts(kVersion06) {}
};

TEST_F(VerdictsInOldClusters, AreNotUsed) {
  start();
  c.preempt(id);
  EXPECT_EQ(c.job(step).desired, Desired::kKill);
}

}  // namespace
}  // namespace xce::state
