// Holds, waits, and the orders of administrators.
#include "controller/state/testing/attempts_testutil.h"

namespace xce::state {
namespace {

class Holds : public testing::Test {
 protected:
  // A requeued job that waits for the step `*step` of its first attempt.
  static JobId waiting_for_step(AttemptCluster& in, JobId* step) {
    const JobId id = in.start(a_job(), {"n1"});
    *step = in.start_step(id);
    in.end(id, JobState::kCompleted);  // a job that is stopped would run until its steps have ended
    in.order(alice(), JobAction::kRequeue, id);
    EXPECT_EQ(in.shows(id), "HELD");
    return id;
  }
  JobId start() { return c.start(AttemptCluster::job_with(true), {"n1"}); }

  AttemptCluster c;
};

TEST_F(Holds, AHoldOutlastsTheWaitForSteps) {
  for (const Identity& who : {alice(), root()}) {
    JobId step = 0;
    const JobId id = waiting_for_step(c, &step);
    EXPECT_EQ(c.order(who, JobAction::kHold, id), 0);
    c.end(step, JobState::kKilled);
    EXPECT_EQ(c.shows(id), "HELD");
    EXPECT_EQ(c.order(who, JobAction::kRelease, id), 0);
    EXPECT_EQ(c.shows(id), "PENDING");
  }
}

TEST_F(Holds, TheWaitForStepsOutlastsARelease) {
  JobId step = 0;
  const JobId id = waiting_for_step(c, &step);
  c.order(root(), JobAction::kHold, id);
  EXPECT_EQ(c.order(root(), JobAction::kRelease, id), 0);
  EXPECT_EQ(c.order(root(), JobAction::kRelease, id), E_XCE_INVALID);
  EXPECT_EQ(c.shows(id), "HELD");
  c.end(step, JobState::kKilled);
  EXPECT_EQ(c.shows(id), "PENDING");
}

TEST_F(Holds, AnAdministratorsHoldSurvivesKillAndRequeue) {
  const JobId id = c.run(alice(), a_job()).job;
  c.order(root(), JobAction::kHold, id);
  c.order(alice(), JobAction::kKill, id);
  c.order(alice(), JobAction::kRequeue, id);
  EXPECT_EQ(c.shows(id), "HELD");
  EXPECT_EQ(c.order(alice(), JobAction::kRelease, id), E_XCE_PERM);
  EXPECT_EQ(c.order(root(), JobAction::kRelease, id), 0);
  EXPECT_EQ(c.shows(id), "PENDING");
}

TEST_F(Holds, AnAdministratorsHoldOfARunningJobSurvivesTheOwnersHolds) {
  for (const JobAction hold : {JobAction::kHold, JobAction::kRequeueHold}) {
    const JobId id = start();
    c.order(root(), hold, id);
    c.order(alice(), JobAction::kHold, id);
    EXPECT_EQ(c.order(alice(), JobAction::kRelease, id), E_XCE_PERM);
    c.order(alice(), JobAction::kRequeueHold, id);
    c.end(id, JobState::kKilled);
    EXPECT_EQ(c.order(alice(), JobAction::kRelease, id), E_XCE_PERM);
    EXPECT_EQ(c.shows(id), "HELD");
  }
}

TEST_F(Holds, TheOwnerCannotContinueAJobThatAnAdministratorSuspended) {
  constexpr uint32_t kSigcont = 18;
  const JobId id = start(), step = c.start_step(id);
  c.order(root(), JobAction::kSuspend, id);
  c.order(alice(), JobAction::kSuspend, id);
  for (const JobId each : {id, step}) {
    EXPECT_EQ(c.order(alice(), JobAction::kResume, each), E_XCE_PERM);
    EXPECT_EQ(c.order(alice(), JobAction::kKill, each, kSigcont), E_XCE_PERM);
  }
  EXPECT_EQ(c.job(step).signals, 0);
  EXPECT_EQ(c.order(alice(), JobAction::kRequeue, id), E_XCE_PERM);
  EXPECT_EQ(c.order(alice(), JobAction::kKill, id), 0);
  EXPECT_EQ(c.job(id).kill_signal, 9) << "a grace period would let it run";
  c.end(step, JobState::kKilled);
  c.end(id, JobState::kKilled);
  c.order(alice(), JobAction::kRequeue, id);
  EXPECT_EQ(c.order(alice(), JobAction::kRelease, id), E_XCE_PERM);
}

TEST_F(Holds, ASuspendedJobThatLosesItsHostIsHeld) {
  const JobId id = start();
  c.order(root(), JobAction::kSuspend, id);
  c.silence("n1");
  c.give_up(HostAction::kGiveUp, "n1");
  EXPECT_EQ(c.job(id).why, Why::kHeldByAdmin);
  EXPECT_EQ(c.order(alice(), JobAction::kRelease, id), E_XCE_PERM);
}

TEST_F(Holds, OnlyAnAdministratorRequeuesWhatAnAdministratorKilled) {
  for (const Identity& admin : {root(), a_daemon(Role::kApiserver, "api")}) {
    const JobId running = start(), pending = c.run(alice(), a_job()).job;
    c.order(alice(), JobAction::kKill, running);
    c.control(admin, JobAction::kKill, {running, pending});
    c.order(alice(), JobAction::kKill, running, 9);
    EXPECT_EQ(c.order(alice(), JobAction::kRequeue, running), E_XCE_PERM);
    c.end(running, JobState::kKilled);
    for (const JobId id : {running, pending}) {
      EXPECT_EQ(c.order(alice(), JobAction::kRequeueHold, id), E_XCE_PERM);
      EXPECT_EQ(c.order(admin, JobAction::kRequeue, id), 0);
      c.order(alice(), JobAction::kKill, id);
      EXPECT_EQ(c.order(alice(), JobAction::kRequeue, id), 0);
    }
  }
}

}  // namespace
}  // namespace xce::state
