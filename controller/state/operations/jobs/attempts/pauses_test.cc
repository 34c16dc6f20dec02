// An administrator's suspension: the job's clock, and the CPUs that it lends.
#include "model/types/pauses.h"

#include "controller/state/snapshot.h"
#include "controller/state/testing/attempts_testutil.h"

namespace xce::state {
namespace {

class Pauses : public testing::Test {
 protected:
  explicit Pauses(Compatibility compatibility = tested_compatibility())
      : c(4, since(kVersion05), compatibility) {}

  // A job with a limit of one minute and one CPU per host.
  JobId start(const std::vector<std::string>& hosts = {"n1"}, Recovery recovery = {}) {
    JobSpec spec = AttemptCluster::job_with(false, std::move(recovery));
    spec.time_limit_s = 60;
    spec.memory_mb = 100;
    return c.start(spec, hosts);
  }
  void lend(JobId id, const Identity& who = root()) {
    JobControl control;
    control.ids = {id};
    control.action = JobAction::kSuspend;
    control.lend_cpus = true;
    c.pass(1000);
    EXPECT_EQ(c.run(who, control).status, 0);
  }
  void resume(JobId id) { EXPECT_EQ(c.order(root(), JobAction::kResume, id), 0); }
  uint32_t used_cpus() {
    EXPECT_EQ(c.state.check_invariants(), std::vector<std::string>{});
    return c.host("n1").used_cpus;
  }

  AttemptCluster c;
};

// With compatibility 0.4, a suspended job keeps its CPUs.
class Loans : public Pauses {
 protected:
  Loans() : Pauses(Compatibility::k05) {}
};

TEST_F(Pauses, DoNotCountForTheJobOrItsSteps) {
  const JobId id = start(), step = c.start_step(id);
  c.pass(10'000);
  c.order(root(), JobAction::kSuspend, id);
  EXPECT_EQ(used_cpus(), 1U);
  c.pass(100'000);
  resume(id);
  EXPECT_EQ(c.job(id).attempts->suspended_ms, 100'000U);
  EXPECT_EQ(c.job(step).attempts->suspended_ms, 100'000U);
  const JobId later = c.start_step(id);
  EXPECT_EQ(c.job(later).spec.time_limit_s, 50U);

  JobControl longer;
  longer.ids = {id};
  longer.action = JobAction::kModify;
  longer.modify_mask = bit_of(JobChange::time_limit_s);
  longer.modify.time_limit_s = 90;
  EXPECT_EQ(c.run(root(), longer).status, 0);
  EXPECT_EQ(c.job(step).spec.time_limit_s, 90U);
  EXPECT_EQ(c.job(later).spec.time_limit_s, 80U);
}

class LeasePauses : public testing::Test {
 protected:
  LeasePauses() {
    JobSpec spec = AttemptCluster::job_with(/*requeue=*/true);
    spec.time_limit_s = 60;
    id = c.start(spec, {"n1"});
  }
  void report_pauses(uint32_t total_s) {
    Report item = c.report("n1", NotifyKind::kLeasePause, id);
    item.lease_paused_s = total_s;
    c.notify("n1", {item});
  }

  AttemptCluster c{4, kVersion08};
  JobId id = 0;
};

TEST_F(LeasePauses, CountOnceAndOnlyForTheirAttempt) {
  c.pass(110'000);
  report_pauses(100);
  report_pauses(100);
  EXPECT_EQ(finished_pauses_s(c.job(id)), 100U);
  EXPECT_EQ(c.job(c.start_step(id)).spec.time_limit_s, 50U);
  c.silence("n1");
  c.give_up(HostAction::kGiveUp, "n1");
  EXPECT_EQ(c.job(id).attempts->earlier.at(0).suspended_ms, 100'000U);
  EXPECT_EQ(c.job(id).attempts->lease_paused_s, 0U);
}

TEST_F(LeasePauses, AJobThatMayBePausedIsNotOverdue) {
  c.silence("n1");
  c.pass(3'600'000);
  c.give_up(HostAction::kOverdue, "n1");
  EXPECT_EQ(c.job(id).state, JobState::kRunning);
}

TEST_F(Loans, AreOnlyForAdministrators) {
  const JobId id = start();
  lend(id, alice());
  EXPECT_FALSE(is_paused(c.job(id)));
  EXPECT_EQ(used_cpus(), 1U);
  lend(id);
  EXPECT_TRUE(is_paused(c.job(id)));
  EXPECT_EQ(used_cpus(), 0U);
  EXPECT_EQ(c.host("n1").used_memory_mb, 100U);
}

TEST_F(Pauses, BeginNoEarlierThanTheJob) {
  const JobId id = c.run(alice(), a_job()).job;
  c.dispatch(c.plan(id, {"n1"}));
  lend(id);
  c.pass(5000);
  c.notify("n1", {c.report("n1", NotifyKind::kStart, id)});
  c.pass(3000);
  EXPECT_EQ(paused_s(c.job(id), c.time_ms), 3);
}

TEST_F(Pauses, PostponeTheTimeoutOnAnUnreachableHost) {
  const JobId id = start();
  lend(id);
  c.silence("n1");
  c.pass(100'000);
  c.give_up(HostAction::kOverdue, "n1");
  resume(id);
  c.pass(60'000);
  c.give_up(HostAction::kOverdue, "n1");
  EXPECT_EQ(c.job(id).state, JobState::kRunning);
  c.pass(5000);
  c.give_up(HostAction::kOverdue, "n1");
  EXPECT_EQ(c.job(id).state, JobState::kTimeout);
}

TEST_F(Pauses, EndWithTheAttempt) {
  const JobId id = start();
  lend(id);
  c.pass(7000);
  c.order(root(), JobAction::kRequeue, id);
  c.end(id, JobState::kKilled);
  EXPECT_EQ(c.job(id).attempts->earlier.at(0).suspended_ms, 7000U);
  c.start_again(id, {"n1"});
  EXPECT_EQ(paused_s(c.job(id), c.time_ms + 1000), 0);
  EXPECT_EQ(used_cpus(), 1U);
}

TEST_F(Loans, AResumedJobSharesItsCpuWithTheBorrower) {
  const std::vector<JobId> jobs = {start(), start(), start(), start()};
  lend(jobs[0]);
  const JobId borrower = start();
  resume(jobs[0]);
  EXPECT_EQ(used_cpus(), 4U);
  StateBuilder builder;
  c.state.save(builder);
  c.state.swap(**builder.finish());
  c.end(jobs[1], JobState::kCompleted);
  EXPECT_EQ(used_cpus(), 3U);
  c.end(borrower, JobState::kCompleted);
  EXPECT_EQ(used_cpus(), 3U);
  EXPECT_TRUE(c.job(jobs[0]).attempts->lent_cpus.empty());
}

TEST_F(Loans, OverlappingLoansEndWithTheLastBorrower) {
  const std::vector<JobId> jobs = {start(), start(), start(), start()};
  lend(jobs[0]);
  const JobId first_borrower = start();
  lend(jobs[1]);
  const JobId second_borrower = start();
  resume(jobs[0]);
  resume(jobs[1]);
  c.end(second_borrower, JobState::kCompleted);
  c.end(first_borrower, JobState::kCompleted);
  EXPECT_EQ(used_cpus(), 4U);
}

TEST_F(Loans, OutlastTheLossOfAnotherHost) {
  Recovery no_kill;
  no_kill.no_kill = true;
  const JobId id = start({"n1", "n2", "n3"}, no_kill);
  lend(id);
  c.silence("n2");
  c.give_up(HostAction::kFenced, "n2");
  EXPECT_EQ(c.job(id).attempts->lent_cpus, (std::vector<uint32_t>{1, 1}));
  EXPECT_TRUE(is_paused(c.job(id)));
  resume(id);
  EXPECT_EQ(used_cpus(), 1U);
}

TEST(LoansOf04, AreNotMade) {
  AttemptCluster c(1, kVersion07, Compatibility::k04);
  JobControl control{{c.start(a_job(), {"n1"})}, JobAction::kSuspend};
  control.lend_cpus = true;
  EXPECT_EQ(c.run(root(), control).status, 0);
  EXPECT_TRUE(is_paused(c.job(control.ids[0])));
  EXPECT_EQ(c.host("n1").used_cpus, 1U);
}

}  // namespace
}  // namespace xce::state
