#include "controller/state/operations/jobs/attempts/unfenced.h"

#include <functional>
#include <string>
#include <vector>

#include "controller/state/snapshot.h"
#include "controller/state/testing/attempts_testutil.h"

namespace xce::state {
namespace {

class Unfenced : public testing::Test {
 protected:
  void time_out(const std::string& host) {
    c.silence(host);
    c.give_up(HostAction::kTimeOut, host);
  }
  // The host's worker reports the end of a script or step that the controllers have given up.
  void report_end(const std::string& host, JobId id) {
    c.notify(host, {c.report(host, NotifyKind::kFinish, id)});
  }
  JobId start_recurring(const std::vector<std::string>& hosts) {
    JobSpec spec = c.with([](JobOptions& o) { o.calendar = "* * * * *"; });
    spec.nodes = static_cast<uint32_t>(hosts.size());
    const JobId id = c.run(alice(), spec).job;
    c.pass(60'000);
    c.start_again(id, hosts);
    return id;
  }
  // A job with a retry that has lost n2 and n3, with its steps `id + 2` and `id + 3`.
  JobId continue_without_two_hosts() {
    Recovery recovery;
    recovery.no_kill = true;
    recovery.retries = 1;
    const JobId id = c.start(AttemptCluster::job_with(false, recovery), {"n1", "n2", "n3"});
    c.end(c.start_step(id), JobState::kCompleted);
    time_out("n2");
    time_out("n3");
    return id;
  }

  AttemptCluster c;
};

TEST_F(Unfenced, ARetryIsAllowedOnceEveryLostHostHasReported) {
  const JobId id = continue_without_two_hosts();
  report_end("n2", id + 2);
  report_end("n3", id + 3);
  c.end(id, JobState::kFailed, 3);
  EXPECT_EQ(c.shows(id), "PENDING");
}

TEST_F(Unfenced, ARequeueWaitsUntilEveryLostHostHasReported) {
  const JobId id = continue_without_two_hosts();
  EXPECT_EQ(c.order(alice(), JobAction::kRequeue, id), 0);
  c.end(id, JobState::kKilled);
  report_end("n2", id + 2);
  EXPECT_EQ(c.order(alice(), JobAction::kRelease, id), E_XCE_INVALID);
  EXPECT_EQ(c.shows(id), "HELD");
  report_end("n3", id + 3);
  EXPECT_EQ(c.shows(id), "PENDING");
}

TEST_F(Unfenced, ARetryIsRefusedWhileOneLostHostHasOnlyJoined) {
  const JobId id = continue_without_two_hosts();
  report_end("n2", id + 2);
  c.boot("n3");
  c.end(id, JobState::kFailed, 3);
  EXPECT_EQ(c.shows(id), "FAILED");
}

TEST_F(Unfenced, TheNextRunOfARecurringJobWaitsForEachKindOfProof) {
  const std::function<void(JobId)> proofs[] = {
      [this](JobId id) { report_end("n1", id); },
      [this](JobId) { c.boot("n1", "second"); },
      [this](JobId) { c.give_up(HostAction::kFenced, "n1"); },
      [this](JobId) { c.give_up(HostAction::kRemoveLost, "n1"); },
      [this](JobId) {
        c.boot("n1");
        c.pass(kKillRemainsMs);
      },
  };
  for (const auto& prove : proofs) {
    c.boot("n1");
    c.run(root(), HostControl{HostAction::kResume, "n1", ""});  // it is drained for its losses
    const JobId id = start_recurring({"n1"});
    time_out("n1");
    c.give_up(HostAction::kGiveUp, "n1");
    c.pass(kKillRemainsMs);
    StateBuilder builder;
    c.state.save(builder);
    c.state.swap(**builder.finish());
    EXPECT_EQ(c.shows(id + 1), "HELD");
    prove(id);
    EXPECT_EQ(c.shows(id + 1), "PENDING");
  }
}

TEST_F(Unfenced, TheNextRunOfARecurringJobWaitsForTheSteps) {
  const JobId id = start_recurring({"n1", "n2"}), step = c.start_step(id), next = step + 2;
  c.end(id, JobState::kCompleted);
  c.end(step, JobState::kKilled);
  time_out("n2");
  EXPECT_EQ(c.shows(next), "HELD");
  report_end("n2", step + 1);
  EXPECT_EQ(c.shows(next), "PENDING");
}

TEST_F(Unfenced, ASingletonWaitsUntilItsOwnerAcceptsTheRisk) {
  const JobId first = c.start(a_job(), {"n1"});
  JobSpec spec = a_job();
  spec.dependencies = {{DependencyKind::kSingleton}};
  const JobId second = c.run(alice(), spec).job;
  spec.name = "other";
  const JobId other = c.run(alice(), spec).job;
  time_out("n1");
  c.start_again(other, {"n2"});
  c.dispatch(c.plan(second, {"n2"}));
  EXPECT_EQ(c.shows(second), "HELD");
  EXPECT_EQ(c.job(second).attempts->predecessor, first);
  EXPECT_EQ(c.order(alice(), JobAction::kRelease, second), 0);
  c.start_again(second, {"n2"});
}

class Dependents : public testing::Test, protected AttemptCluster {
 protected:
  Dependents() : AttemptCluster(4, since(kVersion08)) {}

  // Returns the ID of the first task, or of the job.
  JobId submit(std::vector<Dependency> dependencies, std::vector<uint32_t> array = {}) {
    JobSpec spec = a_job();
    spec.dependencies = std::move(dependencies);
    spec.array = std::move(array);
    const Result result = run(alice(), spec);
    EXPECT_EQ(result.message, "");
    return state.job(result.job) != nullptr ? result.job : result.job + 1;
  }
  JobState state_after_dispatch(JobId id) {
    dispatch(plan(id, {"n3"}));
    return job(id).state;
  }
  void lose_n1() {
    silence("n1");
    give_up(HostAction::kTimeOut, "n1");
  }
};

TEST_F(Dependents, WaitForProofThatALostJobHasStoppedUnlessTheyAreReleased) {
  const JobId lost = start(a_job(), {"n1"});
  const JobId waits = submit({{DependencyKind::kAfterAny, lost}});
  const JobId released = submit({{DependencyKind::kAfterNotOk, lost}});
  const JobId after_start = submit({{DependencyKind::kAfter, lost}});
  lose_n1();
  EXPECT_EQ(state_after_dispatch(after_start), JobState::kStarting);
  EXPECT_EQ(state_after_dispatch(waits), JobState::kHeld);
  EXPECT_EQ(state_after_dispatch(released), JobState::kHeld);
  EXPECT_EQ(order(alice(), JobAction::kRelease, released), 0);
  EXPECT_EQ(state_after_dispatch(released), JobState::kStarting);
  give_up(HostAction::kFenced, "n1");
  EXPECT_EQ(state_after_dispatch(waits), JobState::kStarting);
}

TEST_F(Dependents, AReleaseEndsOnlyTheWaitThatTheReasonNames) {
  const JobId first = start(a_job(), {"n1"}), second = start(a_job(), {"n1"});
  const JobId id =
      submit({{DependencyKind::kAfterAny, second}, {DependencyKind::kAfterAny, first}});
  lose_n1();
  for (const JobId awaited : {first, second}) {
    EXPECT_EQ(state_after_dispatch(id), JobState::kHeld);
    EXPECT_EQ(job(id).attempts->predecessor, awaited);
    ASSERT_EQ(order(alice(), JobAction::kRelease, id), 0);
  }
  EXPECT_EQ(state_after_dispatch(id), JobState::kStarting);
}

TEST_F(Dependents, WaitForTheStepsOfACompletedJob) {
  const JobId first = start(a_job()), step = start_step(first);
  const JobId second = submit({{DependencyKind::kAfterOk, first}});
  end(step, JobState::kCompleted);
  end(first, JobState::kCompleted);
  EXPECT_EQ(state_after_dispatch(second), JobState::kHeld);
  end(step + 1, JobState::kKilled);
  EXPECT_EQ(state_after_dispatch(second), JobState::kStarting);
}

TEST_F(Dependents, AnArrayWaitsAsOneRecordForATaskOfAnother) {
  const JobId first = submit({}, {0, 1}), other = start(a_job(), {"n2"});
  start_again(first, {"n2"});
  start_again(first + 1, {"n1"});
  end(first, JobState::kCompleted);
  end(other, JobState::kCompleted);
  const JobId tasks = submit({{DependencyKind::kAfterAny, job(first).array_id}}, {0, 1, 2, 3});
  const JobId unrelated = submit({{DependencyKind::kAfterAny, other}});
  lose_n1();
  EXPECT_EQ(state_after_dispatch(unrelated), JobState::kStarting);
  EXPECT_EQ(state_after_dispatch(tasks), JobState::kHeld);
  EXPECT_EQ(state.job(tasks)->tasks, 4U);
  EXPECT_EQ(order(alice(), JobAction::kKill, tasks + 1), 0);
  give_up(HostAction::kFenced, "n1");
  for (const JobId id : {tasks, tasks + 2, tasks + 3})
    EXPECT_EQ(state_after_dispatch(id), JobState::kStarting);
}

TEST_F(Dependents, ATaskWaitsOnlyForItsCorrespondingTask) {
  const JobId first = submit({}, {0, 1});
  for (const JobId id : {first, first + 1}) start_again(id, {"n1"});
  start_step(first + 1);
  for (const JobId id : {first, first + 1}) end(id, JobState::kCompleted);
  const JobId tasks = submit({{DependencyKind::kAfterCorr, job(first).array_id}}, {0, 1});
  EXPECT_EQ(state_after_dispatch(tasks + 1), JobState::kHeld);
  EXPECT_EQ(state_after_dispatch(tasks), JobState::kStarting);
}

class HostSetDown : public testing::Test, protected AttemptCluster {
 protected:
  HostSetDown() : AttemptCluster(4, since(kVersion08)) {
    worker_release = "0.8.0";
    for (const char* const name : {"n1", "n2"}) boot(name);
  }

  int set_down(const Identity& who, JobAction action, JobId id, const std::string& name) {
    run(root(), HostControl{HostAction::kDrain, name, "fan"});
    JobControl control{{id}, action};
    control.failure = TaskFailure{name};
    return run(who, control).status;
  }
};

TEST_F(HostSetDown, ItsJobsAreStoppedWithTheirGracePeriodAndLost) {
  const JobId once = start(job_with(false)), again = start(job_with(true));
  const JobId elsewhere = start(job_with(false), {"n1"});
  EXPECT_EQ(set_down(alice(), JobAction::kKill, once, "n2"), E_XCE_PERM);
  EXPECT_EQ(set_down(root(), JobAction::kKill, elsewhere, "n2"), 0);
  EXPECT_EQ(job(elsewhere).desired, Desired::kRun);
  EXPECT_EQ(set_down(root(), JobAction::kKill, once, "n2"), 0);
  EXPECT_EQ(set_down(root(), JobAction::kRequeue, again, "n2"), 0);
  for (const JobId id : {once, again}) {
    EXPECT_EQ(job(id).desired, Desired::kKill);
    EXPECT_EQ(job(id).kill_signal, 0U);
    end(id, JobState::kKilled);
  }
  EXPECT_EQ(job(once).state, JobState::kLost);
  EXPECT_EQ(job(again).state, JobState::kPending);
  EXPECT_EQ(job(again).attempts->earlier.back().state, JobState::kLost);
}

TEST_F(HostSetDown, AJobThatIsStoppedForAnotherHostDoesNotWaitForASilentOne) {
  const JobId id = start(job_with(false), {"n1", "n2"});
  for (const char* const name : {"n1", "n2"}) silence(name);
  for (const char* const name : {"n2", "n1"}) set_down(root(), JobAction::kKill, id, name);
  EXPECT_EQ(job(id).state, JobState::kLost);
}

TEST_F(HostSetDown, OnlyAJobThatRestartsWaitsForASilentHost) {
  const JobId before = start(job_with(false), {"n1"}), after = start(job_with(false), {"n1"});
  const JobId again = start(job_with(true), {"n1"});
  set_down(root(), JobAction::kKill, before, "n1");
  set_down(root(), JobAction::kRequeue, again, "n1");
  silence("n1");
  EXPECT_EQ(job(before).state, JobState::kLost);
  EXPECT_EQ(job(after).state, JobState::kRunning);
  set_down(root(), JobAction::kKill, after, "n1");
  EXPECT_EQ(job(after).state, JobState::kLost);
  EXPECT_EQ(job(again).state, JobState::kRunning);
  give_up(HostAction::kGiveUp, "n1");
  EXPECT_EQ(job(again).state, JobState::kPending);
}

TEST(Singleton, WaitsForTheStepsOfAnEndedNamesake) {
  for (const bool from_snapshot : {false, true}) {
    AttemptCluster c{4, since(kVersion06)};
    const JobId first = c.start(AttemptCluster::job_with(false));
    const JobId step = c.start_step(first);
    c.end(step, JobState::kCompleted);
    c.end(first, JobState::kCompleted);
    ASSERT_EQ(c.job(first).state, JobState::kCompleted);
    if (from_snapshot) {
      StateBuilder builder;
      c.state.save(builder);
      c.state.swap(**builder.finish());
    }
    JobSpec spec = a_job();
    spec.dependencies = {{DependencyKind::kSingleton}};
    const JobId second = c.run(alice(), spec).job;
    spec.name = "other";
    c.start(spec, {"n3"});
    c.dispatch(c.plan(second, {"n1"}));
    EXPECT_EQ(c.shows(second), "HELD");
    c.end(step + 1, JobState::kKilled);
    EXPECT_EQ(c.shows(second), "PENDING");
    c.start_again(second, {"n1"});
  }
}

TEST(Singleton, WaitsForTheStepsOfALaterNamesakeThatWasRequeued) {
  AttemptCluster c{4, since(kVersion06)};
  JobSpec spec = a_job();
  spec.dependencies = {{DependencyKind::kSingleton}};
  const JobId first = c.start(spec, {"n3"});
  c.end(first, JobState::kCompleted);
  const JobId later = c.start(AttemptCluster::job_with(false));
  c.start_step(later);
  c.end(later, JobState::kCompleted);
  for (const JobId id : {later, first}) EXPECT_EQ(c.order(alice(), JobAction::kRequeue, id), 0);
  c.dispatch(c.plan(first, {"n3"}));
  EXPECT_EQ(c.shows(first), "HELD");
}

TEST_F(Unfenced, ARequeuedSingletonWaitsForALaterOneThatWasLost) {
  JobSpec spec = a_job();
  spec.dependencies = {{DependencyKind::kSingleton}};
  const JobId first = c.start(spec, {"n2"});
  c.end(first, JobState::kFailed, 1);
  c.start(spec, {"n1"});
  time_out("n1");
  EXPECT_EQ(c.order(alice(), JobAction::kRequeue, first), 0);
  c.dispatch(c.plan(first, {"n2"}));
  EXPECT_EQ(c.shows(first), "HELD");
}

TEST_F(Unfenced, ARequeuedJobOutlastsAHostThatIsLostMeanwhile) {
  Recovery recovery;
  recovery.no_kill = true;
  const JobId id = c.start(AttemptCluster::job_with(false, recovery));
  c.end(c.start_step(id), JobState::kCompleted);
  EXPECT_EQ(c.order(alice(), JobAction::kRequeue, id), 0);
  c.end(id, JobState::kKilled);
  time_out("n2");
  EXPECT_EQ(c.shows(id), "HELD");
  report_end("n2", id + 2);
  EXPECT_EQ(c.shows(id), "PENDING");
}

TEST_F(Unfenced, AnExpiredLeaseIsProof) {
  const JobId id = c.start(AttemptCluster::job_with(true), {"n1"});
  c.silence("n1");
  c.order(alice(), JobAction::kKill, id);
  EXPECT_EQ(c.host("n1").unfenced.size(), 1u);
  c.give_up(HostAction::kGiveUp, "n1");
  EXPECT_EQ(c.host("n1").unfenced.size(), 0u);
}

}  // namespace
}  // namespace xce::state
