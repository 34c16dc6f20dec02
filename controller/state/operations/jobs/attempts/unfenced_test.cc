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
