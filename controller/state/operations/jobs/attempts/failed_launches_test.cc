#include "controller/state/operations/jobs/attempts/failed_launches.h"

#include <string>
#include <utility>

#include "controller/state/operations/jobs/attempts/failing_hosts.h"
#include "controller/state/testing/attempts_testutil.h"
#include "controller/state/testing/pools_testutil.h"
#include "model/codes/worker.h"

namespace xce::state {
namespace {

class FailedLaunches : public testing::Test {
 protected:
  JobId submit(const Identity& who = alice(), JobSpec spec = a_job()) {
    return c.run(who, std::move(spec)).job;
  }
  void place(JobId id, const std::string& host) {
    Dispatch item = c.plan(id, {host});
    item.allocs[0].memory_mb = c.job(id).spec.memory_mb;
    c.dispatch(item);
  }
  void fail_on(JobId id, const std::string& host) {
    place(id, host);
    c.time_ms += 5000;
    Report item = c.report(host, NotifyKind::kFail, id);
    item.outcome = JobState::kFailed;
    item.exit_code = 1;
    item.why = Why::kLaunch;
    item.message = code::kWorkDirUnusable("/data", host, "Stale file handle");
    c.notify(host, {item});
  }
  void run_on(JobId id, const std::string& host) {
    place(id, host);
    c.notify(host, {c.report(host, NotifyKind::kStart, id)});
    c.end(id, JobState::kCompleted);
  }
  void move(const Identity& who, const std::string& from, const std::string& to) {
    const JobId id = submit(who);
    fail_on(id, from);
    run_on(id, to);
    EXPECT_EQ(c.job(id).state, JobState::kCompleted);
  }
  void drain_n1() {
    move(alice(), "n1", "n2");
    move(bob(), "n1", "n2");
    EXPECT_EQ(c.host("n1").state, HostState::kDrained);
  }

  AttemptCluster c{4, since(kVersion08)};
};

TEST_F(FailedLaunches, AJobWaitsForAnotherHostWithoutARetryOrACharge) {
  c.put_account("lab");
  c.put_account("lab", "alice");
  Recovery recovery;
  recovery.retries = 1;
  const JobId id = submit(alice(), AttemptCluster::job_with(false, recovery));
  fail_on(id, "n1");
  const Job job = c.job(id);
  EXPECT_EQ(job.state, JobState::kPending);
  EXPECT_EQ(job.attempts->avoided->hosts, "n1");
  EXPECT_EQ(job.attempts->retried, 0U);
  EXPECT_TRUE(job.attempts->earlier.empty());
  EXPECT_EQ(job.spec.account, "lab");
  for (const auto& [key, policy] : c.state.policies())
    for (const TimeUsed& used : policy.association.used) EXPECT_EQ(used.seconds, 0U) << key;
}

TEST_F(FailedLaunches, TheSecondHostFailsTheJobAndDrainsNothing) {
  const JobId id = submit();
  fail_on(id, "n1");
  fail_on(id, "n2");
  EXPECT_EQ(c.job(id).state, JobState::kFailed);
  EXPECT_EQ(c.job(id).why, Why::kLaunch);
  EXPECT_TRUE(c.job(id).reason.is(code::kWorkDirUnusable));
  EXPECT_NE(c.job(id).reason.text().find("also failed on n1"), std::string::npos);
  EXPECT_EQ(c.host("n1").state, HostState::kUp);
}

TEST_F(FailedLaunches, AJobFailsAtOnceIfNoOtherHostCouldRunIt) {
  const JobId named =
      submit(alice(), Cluster::with([](JobOptions& asked) { asked.wanted_hosts = "n1"; }));
  fail_on(named, "n1");
  EXPECT_EQ(c.job(named).state, JobState::kFailed);
  for (const char* host : {"n2", "n3", "n4"})
    c.run(root(), HostControl{HostAction::kDrain, host, "repair"});
  const JobId plain = submit();
  fail_on(plain, "n1");
  EXPECT_EQ(c.job(plain).state, JobState::kFailed);
}

TEST_F(FailedLaunches, AHostWithEvidenceAgainstItCannotFailAJob) {
  move(alice(), "n1", "n4");
  const JobId id = submit();
  fail_on(id, "n1");
  fail_on(id, "n2");
  EXPECT_EQ(c.job(id).state, JobState::kPending);
  EXPECT_EQ(c.job(id).attempts->avoided->hosts, "n[1-2]");
}

TEST_F(FailedLaunches, ADirectoryOnASingleHostDrainsNothing) {
  for (int round = 0; round < 3; ++round)
    for (const char* host : {"n1", "n2", "n3"}) move(alice(), host, "n4");
  for (const auto& [name, host] : c.state.hosts()) EXPECT_EQ(host.state, HostState::kUp) << name;
}

TEST_F(FailedLaunches, OneUsersJobsDrainAHostIfMoreHostsStartThem) {
  move(alice(), "n1", "n2");
  EXPECT_EQ(c.host("n1").state, HostState::kUp);
  move(alice(), "n1", "n3");
  EXPECT_EQ(c.host("n1").state, HostState::kDrained);
  EXPECT_EQ(c.host("n1").drain_reason.text(),
            "jobs 1, 2 could not start here (work_dir_unusable), but started on n[2-3]; the host's "
            "log has the errors");
}

TEST_F(FailedLaunches, AStartOnTheHostRefutesTheEvidence) {
  move(alice(), "n1", "n2");
  const JobId id = submit(bob());
  fail_on(id, "n1");
  run_on(submit(), "n1");
  run_on(id, "n3");
  EXPECT_EQ(c.host("n1").state, HostState::kUp);
}

TEST_F(FailedLaunches, AHostReturnsAfterARepairAResumeOrSomeTime) {
  const JobId waiting = submit();
  fail_on(waiting, "n1");
  drain_n1();
  Report repaired = c.report("n1", NotifyKind::kChkpt, 0);
  repaired.site_event = SiteEvent::kLaunchesRepaired;
  c.notify("n1", {repaired});
  EXPECT_EQ(c.host("n1").state, HostState::kUp);
  EXPECT_EQ(c.host("n1").drain_reason, "");
  EXPECT_TRUE(c.job(waiting).attempts->avoided.empty());
  drain_n1();
  c.run(root(), HostControl{HostAction::kResume, "n1", ""});
  EXPECT_EQ(c.host("n1").state, HostState::kUp);
  drain_n1();
  c.pass(kLaunchDrainMs);
  EXPECT_EQ(c.host("n1").state, HostState::kUp);
}

TEST_F(FailedLaunches, AtMostHalfOfTheHostsAreDrained) {
  for (const char* host : {"n1", "n2", "n3"})
    for (const Identity& who : {alice(), bob()}) move(who, host, "n4");
  EXPECT_EQ(c.host("n2").state, HostState::kDrained);
  EXPECT_EQ(c.host("n3").state, HostState::kUp);
}

TEST_F(FailedLaunches, AHostWithoutRootGetsOnlyItsUsersJobs) {
  Join join;
  join.role = Role::kWorker;
  join.host = c.host("n1").attrs;
  join.host.only_user = "alice";
  join.instance = 1;
  c.run(a_daemon(Role::kWorker, "n1"), join);
  const JobId other = submit(bob()), own = submit(alice());
  place(other, "n1");
  EXPECT_EQ(c.job(other).state, JobState::kPending);
  EXPECT_EQ(c.job(other).attempts->avoided->hosts, "n1");
  place(own, "n1");
  EXPECT_EQ(c.job(own).state, JobState::kStarting);
}

TEST(FailedLaunchesInAPool, AJobWaitsForANewHostOnlyIfThePoolCanStartOne) {
  for (const uint32_t max_hosts : {1U, 2U}) {
    PoolCluster c(since(kVersion08));
    Pool pool = c.defined();
    pool.hosts = "p-[1-4]";
    pool.max_hosts = max_hosts;
    ASSERT_EQ(c.put(pool), "");
    c.bring_up("p-1");
    const JobId id = c.run(alice(), a_job()).job;
    Dispatch item = c.plan(id, {"p-1"});
    item.allocs[0].memory_mb = c.job(id).spec.memory_mb;
    c.dispatch(item);
    Report failure = c.report("p-1", NotifyKind::kFail, id);
    failure.outcome = JobState::kFailed;
    failure.why = Why::kLaunch;
    c.notify("p-1", {failure});
    EXPECT_EQ(c.job(id).state, max_hosts == 1 ? JobState::kFailed : JobState::kPending);
  }
}

}  // namespace
}  // namespace xce::state
