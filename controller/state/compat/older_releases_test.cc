// Jobs that meet workers of an older release, or that began under one.
#include <string>

#include "controller/state/testing/attempts_testutil.h"

namespace xce::state {
namespace {

void join_with_release(AttemptCluster& c, const std::string& name, const std::string& release) {
  Join join;
  join.role = Role::kWorker;
  join.host.name = name;
  join.host.version = release;
  join.host.cpus = 4;
  join.instance = 1;
  EXPECT_EQ(c.run(a_daemon(Role::kWorker, name), join).status, 0);
}

JobSpec job_with_a_minute_of_grace() {
  Recovery recovery;
  recovery.grace_s = 60;
  return AttemptCluster::job_with(false, recovery);
}

TEST(OlderWorker, MakesTheClusterRefuseWhatItWouldIgnore) {
  AttemptCluster c(0);
  join_with_release(c, "old", "0.3.0");
  EXPECT_EQ(c.run(alice(), job_with_a_minute_of_grace()).message,
            "grace periods need release 0.4 on every host, but old runs 0.3.0");
  const JobSpec login = Cluster::with([](JobOptions& to) { to.login_environment = true; });
  EXPECT_EQ(c.run(alice(), login).status, E_XCE_INVALID);
  EXPECT_EQ(c.run(alice(), a_job()).status, 0);
  join_with_release(c, "old", "0.4.0");
  EXPECT_EQ(c.run(alice(), job_with_a_minute_of_grace()).status, 0);
}

TEST(OlderWorker, GetsNoSuchJobThatWasAcceptedBeforeItJoined) {
  AttemptCluster c(1);
  const JobId id = c.run(alice(), job_with_a_minute_of_grace()).job;
  join_with_release(c, "old", "0.3.0");
  EXPECT_EQ(c.dispatch(c.plan(id, {"old"})), "STALE: ");
  c.start_again(id, {"n1"});
}

TEST(OlderWorker, ChangesNothingInTheReplayOfALogOf04) {
  AttemptCluster c(0, kVersion04);
  join_with_release(c, "old", "0.3.0");
  c.start(job_with_a_minute_of_grace(), {"old"});
}

TEST(OlderAttempt, DoesNotClaimToIncludeStepsThatEndedUnder03) {
  AttemptCluster c(1, kSlurmVersion);
  const JobId id = c.start(a_job(), {"n1"});
  c.end(c.start_step(id), JobState::kCompleted, 0, {2000, 0, 0});
  c.upgrade_to(kVersion05);
  c.end(c.start_step(id), JobState::kCompleted, 0, {500, 0, 0});
  c.end(id, JobState::kCompleted, 0, {30, 0, 0});
  EXPECT_FALSE(c.job(id).attempts->usage_has_steps);
  EXPECT_EQ(c.job(id).usage->cpu_ms, 30U);
}

TEST(OlderAttempt, IncludesItsStepsIfNoneHadEnded) {
  AttemptCluster c(1, kSlurmVersion);
  const JobId id = c.start(a_job(), {"n1"});
  const JobId step = c.start_step(id);
  c.upgrade_to(kVersion05);
  c.end(step, JobState::kCompleted, 0, {500, 0, 0});
  c.end(id, JobState::kCompleted, 0, {30, 0, 0});
  EXPECT_TRUE(c.job(id).attempts->usage_has_steps);
  EXPECT_EQ(c.job(id).usage->cpu_ms, 530U);
}

}  // namespace
}  // namespace xce::state
