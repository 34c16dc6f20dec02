// Jobs that wait for their epilogs, and prologs and epilogs that fail.
#include <gtest/gtest.h>

#include "controller/state/testing/attempts_testutil.h"
#include "model/accounting/inheritance.h"

namespace xce::state {
namespace {

// n1 and n2 have an epilog.
class EpilogTest : public ::testing::Test, protected AttemptCluster {
 protected:
  explicit EpilogTest(Compatibility compatibility = tested_compatibility())
      : AttemptCluster(4, since(kVersion05), compatibility) {
    join_with_epilog("n1");
    join_with_epilog("n2");
  }
  void join_with_epilog(const std::string& name, const std::string& boot_id = "first") {
    Join join{Role::kWorker, host(name).attrs, 1, 30000};
    join.host.has_epilog = true;
    join.host.boot_id = boot_id;
    EXPECT_TRUE(run(a_daemon(Role::kWorker, name), join).active);
  }
  void site_event(const std::string& name, SiteEvent event, JobId id, uint32_t attempt = 1) {
    Report item = report(name, NotifyKind::kChkpt, 0);
    item.site_event = event;
    item.site_job = id;
    item.attempt = attempt;
    item.message = "no scratch disk";
    notify(name, {item});
  }
  // Workers from 0.6 report it like this.
  void prolog_fails(const std::string& name, JobId id, uint32_t attempt = 1) {
    Report item = report(name, NotifyKind::kChkpt, 0);
    item.site_event = SiteEvent::kPrologFailed;
    item.site_job = id;
    item.attempt = attempt;
    item.why = Why::kLaunch;
    item.message = "no scratch disk";
    notify(name, {item});
  }
  void epilog_ends(const std::string& name, JobId id) {
    site_event(name, SiteEvent::kEpilogEnded, id);
  }
  JobId completing_job(const std::vector<std::string>& hosts = {"n1"}) {
    const JobId id = start(job_with(/*requeue=*/true), hosts);
    end(id, JobState::kCompleted);
    EXPECT_TRUE(is_completing(job(id)));
    return id;
  }
};

TEST_F(EpilogTest, AJobKeepsItsHostsUntilEveryEpilogHasEnded) {
  const JobId id = completing_job({"n1", "n2", "n3"});
  const int64_t script_end_ms = time_ms;
  pass(5000);
  epilog_ends("n1", id);
  site_event("n2", SiteEvent::kEpilogEnded, id, /*attempt=*/7);
  EXPECT_EQ(job(id).state, JobState::kRunning);
  EXPECT_EQ(host("n2").running_jobs, 1U);
  epilog_ends("n2", id);
  EXPECT_EQ(job(id).state, JobState::kCompleted);
  EXPECT_EQ(job(id).end_ms, script_end_ms);
  EXPECT_TRUE(job(id).attempts.empty());
  EXPECT_EQ(host("n2").running_jobs, 0U);
}

TEST_F(EpilogTest, TheEpilogIsNotCharged) {
  put_account("lab");
  put_account("lab", alice().user);
  JobSpec spec = a_job();
  spec.account = "lab";
  const JobId id = start(spec, {"n1"});
  pass(10'000);
  end(id, JobState::kCompleted);
  pass(50'000);
  epilog_ends("n1", id);
  uint64_t cpu_s = 0;
  for (const TimeUsed& used : state.policies().at(association_key("lab")).association.used)
    if (used.resource == "cpu") cpu_s = used.seconds;
  EXPECT_EQ(cpu_s, 10U);
}

TEST_F(EpilogTest, APausedJobCompletesWithItsChargeStopped) {
  const JobId id = start(a_job(), {"n1"});
  order(root(), JobAction::kSuspend, id);
  order(root(), JobAction::kKill, id);
  end(id, JobState::kKilled);
  ASSERT_TRUE(is_completing(job(id)));
  EXPECT_TRUE(state.ledger().meters().at(id).paused());
  EXPECT_EQ(state.check_invariants(), std::vector<std::string>{});
}

// With compatibility 0.4, a job outlasts its reservation.
class EpilogInReservation : public EpilogTest {
 protected:
  EpilogInReservation() : EpilogTest(Compatibility::k05) {}
};

TEST_F(EpilogInReservation, TheEndOfAReservationIsATimeoutBeforeTheEpilogEnds) {
  ReservationControl create;
  create.reservation.name = "course";
  create.reservation.hosts = {"n1"};
  create.reservation.users = {alice().user};
  create.reservation.end_ms = time_ms + 30'000;
  ASSERT_EQ(run(root(), create).status, 0);
  JobOptions options;
  options.reservation = "course";
  JobSpec spec = a_job();
  spec.options = options;
  const JobId id = start(spec, {"n1"});
  pass(30'000);
  run(controller(), Tick{});
  end(id, JobState::kKilled);
  EXPECT_EQ(job(id).attempts->outcome, JobState::kTimeout);
  order(alice(), JobAction::kKill, id);
  epilog_ends("n1", id);
  EXPECT_EQ(job(id).state, JobState::kTimeout);
}

TEST_F(EpilogTest, TheNextAttemptWaits) {
  const JobId id = start(a_job(), {"n1"});
  order(alice(), JobAction::kRequeue, id);
  end(id, JobState::kKilled);
  EXPECT_EQ(job(id).state, JobState::kRunning);
  epilog_ends("n1", id);
  EXPECT_EQ(job(id).state, JobState::kPending);
}

TEST_F(EpilogTest, AHostThatIsGivenUpLeavesTheResult) {
  for (const HostAction evidence :
       {HostAction::kGiveUp, HostAction::kFenced, HostAction::kTimeOut, HostAction::kRemoveLost}) {
    join_with_epilog("n1");
    const JobId id = completing_job();
    silence("n1");
    EXPECT_EQ(job(id).state, JobState::kRunning);
    EXPECT_EQ(give_up(evidence, "n1"), 0);
    EXPECT_EQ(job(id).state, JobState::kCompleted);
  }
}

TEST_F(EpilogTest, ARebootAPreemptionAndACancelLeaveTheResult) {
  const JobId id = completing_job();
  join_with_epilog("n1", "second");
  preempt(id);
  order(alice(), JobAction::kKill, id);
  EXPECT_EQ(job(id).state, JobState::kRunning);
  epilog_ends("n1", id);
  EXPECT_EQ(job(id).state, JobState::kCompleted);
  EXPECT_TRUE(host("n1").losses.empty());
}

TEST_F(EpilogTest, NoJobWaitsForAWorkerThatReturnsWithoutItsEpilog) {
  const JobId id = completing_job();
  boot("n1");
  EXPECT_EQ(job(id).state, JobState::kCompleted);
}

TEST_F(EpilogTest, AnExpeditedRestartDoesNotWaitForItsLostHost) {
  const JobId id = start(job_with(/*requeue=*/true, expedited()));
  join_with_epilog("n2", "second");
  end(id, JobState::kKilled);
  EXPECT_EQ(job(id).state, JobState::kRunning);
  epilog_ends("n1", id);
  EXPECT_EQ(job(id).state, JobState::kPending);
  EXPECT_EQ(job(id).attempts->kept_hosts, "n1");
}

TEST_F(EpilogTest, AFailureDrainsTheHostUntilItIsResumed) {
  site_event("n1", SiteEvent::kEpilogFailed, 1);
  join_with_epilog("n1");
  EXPECT_EQ(host("n1").state, HostState::kDrained);
  EXPECT_EQ(host("n1").drain_reason, "no scratch disk");
  EXPECT_EQ(run(root(), HostControl{HostAction::kResume, "n1", ""}).message, "");
  EXPECT_EQ(host("n1").state, HostState::kUp);
}

TEST_F(EpilogTest, AFailureKeepsTheReasonOfAnEarlierDrain) {
  run(root(), HostControl{HostAction::kDrain, "n1", "repair"});
  site_event("n1", SiteEvent::kPrologFailed, 1);
  EXPECT_EQ(host("n1").drain_reason, "repair");
}

TEST_F(EpilogTest, AJobListsItsHostsForTheSiteOnlyWhileItHoldsThem) {
  upgrade_to(since(kVersion06));
  const JobId id = completing_job({"n1", "n2", "n3"});
  EXPECT_EQ(job(id).attempts->job_hosts->names, "n[1-3]");
  epilog_ends("n1", id);
  epilog_ends("n2", id);
  EXPECT_TRUE(job(id).attempts->job_hosts.empty());
}

TEST_F(EpilogTest, AFailedPrologOnAnotherHostHoldsTheJobOnceItsFirstHostHasReported) {
  upgrade_to(since(kVersion06));
  JobSpec spec = a_job();
  spec.nodes = 2;
  const JobId id = run(alice(), spec).job;
  dispatch(plan(id, {"n1", "n2"}));
  prolog_fails("n2", id);
  EXPECT_EQ(host("n2").state, HostState::kDrained);
  EXPECT_EQ(job(id).desired, Desired::kKill);
  EXPECT_FALSE(is_completing(job(id))) << "n1 may be starting the script";
  end(id, JobState::kKilled);
  epilog_ends("n1", id);
  epilog_ends("n2", id);
  EXPECT_EQ(job(id).state, JobState::kHeld);
  EXPECT_EQ(job(id).reason, "no scratch disk");
}

TEST_F(EpilogTest, AScriptThatCompletedBeforeAPrologFailedKeepsItsResult) {
  upgrade_to(since(kVersion06));
  for (const bool never_again : {false, true}) {
    const JobId id =
        start(with([never_again](JobOptions& options) { options.never_again = never_again; }));
    prolog_fails("n2", id);
    end(id, JobState::kCompleted);
    epilog_ends("n1", id);
    epilog_ends("n2", id);
    EXPECT_EQ(job(id).state, JobState::kCompleted);
    EXPECT_EQ(job(id).attempts->stop, StopCause::kNone);
    EXPECT_FALSE(job(id).user_hold);
    EXPECT_EQ(host("n2").state, HostState::kDrained);
    run(root(), HostControl{HostAction::kResume, "n2", ""});
  }
}

TEST_F(EpilogTest, AScriptDoesNotCompleteAfterAPrologHasFailedItsStep) {
  upgrade_to(since(kVersion06));
  const JobId id = start(a_job(), {"n3", "n4"}), step = start_step(id);
  prolog_fails("n4", id);
  end(step + 1, JobState::kFailed, 1, {}, Why::kLaunch);
  end(id, JobState::kCompleted);
  end(step, JobState::kKilled);
  EXPECT_EQ(job(id).state, JobState::kHeld);
}

TEST_F(EpilogTest, AUsersOrderOutlastsAStopForAProlog) {
  upgrade_to(since(kVersion06));
  const auto state_after = [this](JobAction action, JobState outcome) {
    const JobId id = start(a_job(), {"n3", "n4"});
    prolog_fails("n4", id);
    EXPECT_EQ(order(alice(), action, id), 0);
    end(id, outcome);
    run(root(), HostControl{HostAction::kResume, "n4", ""});
    return job(id).state;
  };
  EXPECT_EQ(state_after(JobAction::kRequeue, JobState::kCompleted), JobState::kPending);
  EXPECT_EQ(state_after(JobAction::kRequeueHold, JobState::kCompleted), JobState::kHeld);
  EXPECT_EQ(state_after(JobAction::kKill, JobState::kCompleted), JobState::kCompleted);
  EXPECT_EQ(state_after(JobAction::kRequeue, JobState::kKilled), JobState::kHeld);
  EXPECT_EQ(state_after(JobAction::kKill, JobState::kKilled), JobState::kFailed);
}

TEST_F(EpilogTest, AStepThatRunsOutOfMemoryDoesNotHideAFailedProlog) {
  upgrade_to(since(kVersion06));
  const JobId id = start(a_job(), {"n3", "n4"}), step = start_step(id);
  prolog_fails("n4", id);
  end(step, JobState::kFailed, 1, {}, Why::kMemory);
  end(step + 1, JobState::kKilled);
  end(id, JobState::kKilled);
  EXPECT_EQ(job(id).state, JobState::kHeld);
  EXPECT_EQ(job(id).reason, "no scratch disk");
}

TEST_F(EpilogTest, AFailedPrologStopsOnlyAnAttemptThatNeedsThatHost) {
  upgrade_to(since(kVersion06));
  Recovery no_kill;
  no_kill.no_kill = true;
  const JobId tolerant = start(job_with(/*requeue=*/false, no_kill));
  const JobId id = start(a_job());
  prolog_fails("n2", tolerant);
  prolog_fails("n2", id, /*attempt=*/7);
  prolog_fails("n3", id);
  site_event("n2", SiteEvent::kPrologFailed, id);  // an older worker also gives a step back
  EXPECT_EQ(job(tolerant).desired, Desired::kRun);
  EXPECT_EQ(job(id).desired, Desired::kRun);
}

}  // namespace
}  // namespace xce::state
