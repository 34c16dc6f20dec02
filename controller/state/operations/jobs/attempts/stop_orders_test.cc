// Orders to stop a job that the controllers give while the script's own result is on its way.
#include "controller/state/testing/attempts_testutil.h"

namespace xce::state {
namespace {

class LateStopOrders : public testing::Test {
 protected:
  AttemptCluster c;
};

TEST_F(LateStopOrders, APreemptionOrHangDoesNotChangeTheScriptsOwnResult) {
  for (const bool hung : {false, true}) {
    for (const JobState outcome : {JobState::kCompleted, JobState::kFailed, JobState::kTimeout}) {
      const JobId id = c.start(AttemptCluster::job_with(true), {"n1"});
      if (hung)
        c.about(controller(), JobAction::kHung, id, 1);
      else
        c.preempt(id);
      ASSERT_EQ(c.shows(id), "RUNNING to-kill @n1");
      c.end(id, outcome, outcome == JobState::kFailed ? 3 : 0);
      EXPECT_EQ(c.job(id).state, outcome);
    }
  }
}

TEST_F(LateStopOrders, AScriptThatWasStoppedRunsAgain) {
  const JobId id = c.start(a_job(), {"n1"});
  c.preempt(id);
  c.end(id, JobState::kKilled);
  EXPECT_EQ(c.shows(id), "PENDING");
}

TEST_F(LateStopOrders, AScriptThatFailsBecauseItsStepWasStoppedRunsAgain) {
  Recovery recovery;
  recovery.grace_s = 10;
  const JobId id = c.start(AttemptCluster::job_with(false, recovery)), step = c.start_step(id);
  c.preempt(id);
  c.end(step, JobState::kKilled);
  c.end(step + 1, JobState::kKilled);
  c.end(id, JobState::kFailed, 143);
  EXPECT_EQ(c.shows(id), "PENDING");
}

TEST_F(LateStopOrders, AFailureBeforeAPreemptionUsesARetry) {
  Recovery recovery;
  recovery.retries = 1;
  const JobId id = c.start(AttemptCluster::job_with(false, recovery), {"n1"});
  c.preempt(id);
  c.end(id, JobState::kFailed, 1);
  EXPECT_EQ(c.job(id).attempts->retried, 1u);
}

TEST_F(LateStopOrders, ALostHostDoesNotUndoACompletedScript) {
  for (const Recovery& recovery : {Recovery(), expedited()}) {
    const JobId id = c.start(AttemptCluster::job_with(true, recovery));
    c.boot("n2", "boot " + std::to_string(id));
    ASSERT_EQ(c.shows(id), "RUNNING to-kill @n1 @n2");
    c.end(id, JobState::kCompleted);
    EXPECT_EQ(c.shows(id), "COMPLETED");
  }
}

TEST_F(LateStopOrders, ACompletedJobRunsAgainIfItsOwnerAsked) {
  const JobId preempted = c.start(a_job(), {"n1"}), lost = c.start(a_job());
  c.preempt(preempted);
  c.boot("n2", "second");
  for (const JobId id : {preempted, lost}) {
    c.order(alice(), JobAction::kRequeue, id);
    c.end(id, JobState::kCompleted);
    EXPECT_EQ(c.shows(id), "PENDING");
    EXPECT_EQ(c.job(id).attempts->earlier.at(0).state, JobState::kCompleted);
  }
}

// A job on n1 and n2 whose script ignores the failure of its steps.
class LostSteps : public testing::TestWithParam<std::string> {
 protected:
  void SetUp() override {
    Recovery recovery;
    recovery.grace_s = GetParam() == "kill" ? 0 : 10;
    id = c.start(AttemptCluster::job_with(true, recovery));
  }
  void order_stop() {
    const std::string& cause = GetParam();
    if (cause == "preemption") c.preempt(id);
    if (cause == "hang") c.about(controller(), JobAction::kHung, id, 1);
    if (cause == "kill") c.order(alice(), JobAction::kKill, id);
    if (cause == "reboot") c.boot("n2", "second");
    if (cause == "fence") {
      c.silence("n2");
      c.give_up(HostAction::kFenced, "n2");
    }
    if (cause == "prolog") {
      Report item = c.report("n2", NotifyKind::kChkpt, id);
      item.site_job = std::exchange(item.job, 0);
      item.site_event = SiteEvent::kPrologFailed;
      item.why = Why::kLaunch;
      c.notify("n2", {item});
    }
    ASSERT_EQ(c.job(id).desired, Desired::kKill);
  }
  JobState state_after_exit(int64_t time_ms, bool before_stop = false) {
    Report item = c.report("n1", NotifyKind::kFinish, id);
    item.outcome = JobState::kCompleted;
    item.time_ms = time_ms;
    item.before_stop = before_stop;
    c.notify("n1", {item});
    for (JobId step = id + 1; c.state.job(step) != nullptr; ++step)
      if (has_hosts(c.job(step).state)) c.end(step, JobState::kKilled);
    return c.job(id).state;
  }
  static JobState state_after_stop() {
    if (GetParam() == "kill") return JobState::kKilled;
    return GetParam() == "prolog" ? JobState::kHeld : JobState::kPending;
  }

  AttemptCluster c{4, since(kVersion06)};
  JobId id = 0;
};

TEST_P(LostSteps, AScriptDoesNotCompleteWithoutAStoppedStep) {
  c.start_step(id);
  order_stop();
  EXPECT_EQ(state_after_exit(c.time_ms + 1), state_after_stop());
}

TEST_P(LostSteps, AScriptDoesNotCompleteWithoutARefusedStep) {
  order_stop();
  JobSpec step = a_job();
  step.step = std::make_shared<const Step>(Step{id});
  EXPECT_NE(c.run(alice(), step).status, 0);
  EXPECT_EQ(state_after_exit(c.time_ms + 1), state_after_stop());
}

TEST_P(LostSteps, AScriptThatHadLeftItsStepBehindCompletes) {
  c.start_step(id);
  const int64_t exit_ms = c.time_ms;
  c.time_ms += 1000;
  order_stop();
  EXPECT_EQ(state_after_exit(exit_ms), JobState::kCompleted);
}

// A script can see its task die through a pipe, and exit before that step's end is reported.
TEST_P(LostSteps, AnUnreportedStepOnTheScriptsHostIsLostAtOnce) {
  c.end(c.start_step(id) + 1, JobState::kCompleted);
  order_stop();
  EXPECT_EQ(state_after_exit(c.time_ms + 1), state_after_stop());
}

TEST_P(LostSteps, AScriptCompletesIfTheOrderHadNotReachedItsOnlyHost) {
  c.end(c.start_step(id) + 1, JobState::kCompleted);
  order_stop();
  EXPECT_EQ(state_after_exit(c.time_ms + 1, /*before_stop=*/true), JobState::kCompleted);
}

TEST_P(LostSteps, AScriptCanLearnOfTheOrderWhileItsWorkerIsCutOff) {
  c.end(c.start_step(id) + 1, JobState::kCompleted);
  order_stop();
  c.time_ms += 200;
  EXPECT_EQ(state_after_exit(c.time_ms, /*before_stop=*/true), state_after_stop());
}

TEST_P(LostSteps, TheOrderCanReachAnotherHostFirst) {
  c.start_step(id);
  order_stop();
  EXPECT_EQ(state_after_exit(c.time_ms + 1, /*before_stop=*/true), state_after_stop());
}

TEST_P(LostSteps, AScriptWhoseStepsHadEndedCompletes) {
  const JobId step = c.start_step(id);
  c.end(step, JobState::kCompleted);
  c.end(step + 1, JobState::kFailed, 1);
  order_stop();
  EXPECT_EQ(state_after_exit(c.time_ms + 1), JobState::kCompleted);
}

TEST_P(LostSteps, AStoppedStepIsLostFromTheTimeOfTheOrder) {
  const JobId step = c.start_step(id);
  c.end(step + 1, JobState::kCompleted);
  order_stop();
  const int64_t exit_ms = c.time_ms + 1;
  c.time_ms += 1000;
  c.end(step, JobState::kKilled);
  EXPECT_EQ(state_after_exit(exit_ms), state_after_stop());
}

TEST_P(LostSteps, AScriptWhoseStepCompletedBeforeTheOrderArrivedCompletes) {
  const JobId step = c.start_step(id);
  c.end(step + 1, JobState::kCompleted);
  order_stop();
  c.time_ms += 1000;
  c.end(step, JobState::kCompleted);
  EXPECT_EQ(state_after_exit(c.time_ms + 1), JobState::kCompleted);
}

TEST_P(LostSteps, ACompletedStepDoesNotMakeUpForARefusedOne) {
  const JobId step = c.start_step(id);
  c.end(step + 1, JobState::kCompleted);
  order_stop();
  JobSpec refused = a_job();
  refused.step = std::make_shared<const Step>(Step{id});
  EXPECT_NE(c.run(alice(), refused).status, 0);
  c.end(step, JobState::kCompleted);
  EXPECT_EQ(state_after_exit(c.time_ms + 1), state_after_stop());
}

TEST_P(LostSteps, AScriptThatHadCancelledItsStepCompletes) {
  const JobId step = c.start_step(id);
  for (const JobId record : {step, step + 1}) c.order(alice(), JobAction::kKill, record);
  order_stop();
  EXPECT_EQ(state_after_exit(c.time_ms + 1),
            GetParam() == "kill" ? JobState::kKilled : JobState::kCompleted);
}

INSTANTIATE_TEST_SUITE_P(Causes, LostSteps,
                         testing::Values("preemption", "hang", "kill", "reboot", "fence",
                                         "prolog"));

JobState state_after_signal(AttemptCluster& c, JobId step, uint8_t signal) {
  const std::string host = c.job(step).allocs[0].host;
  Report item = c.report(host, NotifyKind::kFinish, step);
  item.outcome = JobState::kFailed;
  item.exit_code = 128 + signal;
  item.exit_signal = signal;
  c.notify(host, {item});
  return c.job(step).state;
}

TEST(StoppedSteps, AreKilledWhetherTheyEndBeforeOrAfterTheScript) {
  for (const ClusterVersion version : {kVersion04, since(kVersion05)}) {
    for (const JobAction action : {JobAction::kRequeue, JobAction::kKill}) {
      AttemptCluster c(2, version);
      const JobState expected = version >= kVersion05 ? JobState::kKilled : JobState::kFailed;
      const JobId id = c.start(a_job()), step = c.start_step(id);
      c.order(alice(), action, id);
      EXPECT_EQ(state_after_signal(c, step, 15), expected);
      c.end(id, JobState::kKilled);
      EXPECT_EQ(state_after_signal(c, step + 1, 15), expected);
    }
  }
}

TEST(StoppedSteps, KeepTheirOwnFailures) {
  AttemptCluster c;
  const JobId id = c.start(a_job()), failed = c.start_step(id), other = c.start_step(id);
  c.end(failed, JobState::kFailed, 3);
  EXPECT_EQ(state_after_signal(c, other, 15), JobState::kFailed);
  c.order(alice(), JobAction::kRequeue, id);
  EXPECT_EQ(state_after_signal(c, failed + 1, 15), JobState::kFailed);
  EXPECT_EQ(state_after_signal(c, other + 1, 11), JobState::kFailed);
}

}  // namespace
}  // namespace xce::state
