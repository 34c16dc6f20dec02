// Pools, the life of their instances, and notices.
#include "model/codes/pools.h"

#include <gtest/gtest.h>

#include <csignal>
#include <string>
#include <utility>
#include <vector>

#include "controller/state/snapshot.h"
#include "controller/state/testing/pools_testutil.h"
#include "model/configuration/pool_rules.h"
#include "model/configuration/pool_spending.h"

namespace xce::state {
namespace {

using Action = InstanceAction;

class PoolsTest : public ::testing::Test, protected PoolCluster {
 protected:
  explicit PoolsTest(ClusterVersion version = since(kVersion05)) : PoolCluster(version) {}

  static JobSpec warned_job(SignalTo to = SignalTo::kAll) {
    JobSpec spec = with([to](JobOptions& options) { options.warn_to = to; }, job_with(true));
    spec.time_limit_s = 600;
    spec.warn_signal = SIGUSR1;
    spec.warn_before_s = 60;
    return spec;
  }
};

class PoolProgressTest : public PoolsTest {
 protected:
  PoolProgressTest() : PoolsTest(since(kVersion06)) {}
};

TEST_F(PoolProgressTest, BacksOffIfAHostIsStoppedBeforeItHasJoined) {
  bring_up("p-1");
  EXPECT_EQ(ask(root(), Action::kDrain, "p-1"), "");
  EXPECT_EQ(pool().status.failures, 0U);
  ASSERT_EQ(send(intent("p-2")), "ok");
  EXPECT_EQ(ask(root(), Action::kDrain, "p-2"), "");
  EXPECT_EQ(pool().status.failures, 1U);
  EXPECT_EQ(pool().status.error.code(), "pool_host_stopped_early");
}

TEST_F(PoolProgressTest, BacksOffIfAHostIsDrainedOrRemovedBeforeItHasJoined) {
  ASSERT_EQ(send(intent("p-1")), "ok");
  run(root(), HostControl{HostAction::kDrain, "p-1", "stockout"});
  EXPECT_EQ(ask(root(), Action::kDrain, "p-1"), "");
  EXPECT_EQ(pool().status.failures, 1U);
  EXPECT_EQ(pool().status.error.text(), "host p-1 is out of service: stockout");
  time_ms = pool().status.retry_ms + 1;
  ASSERT_EQ(send(intent("p-2")), "ok");
  run(root(), HostControl{HostAction::kRemove, "p-2", ""});
  EXPECT_EQ(pool().status.failures, 2U);
}

TEST_F(PoolProgressTest, RefusesAStartDuringABackOffButRecordsAStray) {
  ASSERT_EQ(send(intent("p-1")), "ok");
  ASSERT_EQ(step(Action::kFailed, "p-1"), "ok");
  EXPECT_EQ(send(intent("p-1")), "STALE");
  InstanceChange stray = intent("");
  stray.action = Action::kStray;
  EXPECT_EQ(send(stray), "ok");
  time_ms = pool().status.retry_ms;
  EXPECT_EQ(send(intent("p-1")), "ok");
}

TEST_F(PoolProgressTest, KeepsAHostThatJoinsBeforeItsTimeoutIsLogged) {
  bring_up("p-1");
  EXPECT_EQ(send({Action::kStopFailed, "p-1", "", instance("p-1").key, "", 0, 0,
                  code::kPoolHostDidNotJoin("p-1", 5)}),
            "STALE");
  EXPECT_TRUE(instance("p-1").running());
}

TEST_F(PoolProgressTest, AHostForAMultiHostJobEndsTheBackOffOnlyByRunningAJob) {
  ASSERT_EQ(send(intent("p-1")), "ok");
  ASSERT_EQ(step(Action::kFailed, "p-1"), "ok");
  time_ms = pool().status.retry_ms + 1;
  InstanceChange again = intent("p-1");
  again.for_job = 9;
  ASSERT_EQ(send(again), "ok");
  ASSERT_EQ(join("p-1", again.key), "");
  EXPECT_EQ(pool().status.failures, 1U);
  start(job_with(false), {"p-1"});
  EXPECT_EQ(pool().status.failures, 0U);
}

TEST_F(PoolsTest, AHostCountsAgainstTheMaximumUntilItIsGone) {
  Pool wide = defined();
  wide.hosts = "p-[1-9]";
  ASSERT_EQ(put(wide), "");
  bring_up("p-1");
  EXPECT_EQ(send(intent("p-2")), "ok");
  EXPECT_EQ(send(intent("p-3")), "STALE");
  EXPECT_EQ(step(Action::kStop, "p-1"), "ok");
  EXPECT_EQ(send(intent("p-3")), "STALE");
  EXPECT_EQ(step(Action::kGone, "p-1"), "ok");
  EXPECT_EQ(tell(applied.events), "host p-1 gone, pool p");
  EXPECT_EQ(send(intent("p-3")), "ok");
}

TEST_F(PoolsTest, RefusesIntentsThatAreOutdatedOrForeign) {
  EXPECT_EQ(send(intent("other")), "INVALID");
  InstanceChange foreign = intent("p-1");
  foreign.key = "xce-0-1";
  EXPECT_EQ(send(foreign), "INVALID");
  const InstanceChange early = intent("p-1");
  Pool moved = defined();
  moved.settings = {"region=b"};
  ASSERT_EQ(put(moved), "");
  EXPECT_EQ(send(early), "STALE");
  boot("p-2");
  EXPECT_EQ(send(intent("p-2")), "STALE");
  EXPECT_EQ(run(a_daemon(Role::kScheduler, "s"), PoolControl{99, {intent("p-1")}}).status,
            E_XCE_STALE);
}

TEST_F(PoolsTest, ACredentialWorksOnceAndOnlyForItsInstance) {
  send(intent("p-1"));
  const std::string key = instance("p-1").key;
  EXPECT_EQ(join("p-2", key), "host_credential_obsolete");
  EXPECT_EQ(join("p-1", key, "first"), "");
  EXPECT_EQ(host("p-1").state, HostState::kUp);
  EXPECT_EQ(host("p-1").attrs.features, std::vector<std::string>{"spot"});
  EXPECT_EQ(join("p-1", key, "second"), "host_credential_used");
  EXPECT_EQ(join("p-1", key, "first"), "");
  step(Action::kStop, "p-1");
  EXPECT_EQ(join("p-1", key, "first"), "pool_host_is_stopping");
  EXPECT_EQ(notify("p-1", {}), "NOENT: ");
  step(Action::kGone, "p-1");
  EXPECT_EQ(join("p-1", key, "first"), "host_credential_obsolete");
  send(intent("p-1"));
  EXPECT_EQ(join("p-1", key, "first"), "host_credential_obsolete");
}

TEST_F(PoolsTest, NeitherStopsABusyHostNorBelievesThatAnAnsweringOneIsGone) {
  bring_up("p-1");
  EXPECT_EQ(instance("p-1").idle_ms, time_ms);
  const JobId id = start(job_with(true), {"p-1"});
  EXPECT_EQ(instance("p-1").idle_ms, 0);
  EXPECT_EQ(step(Action::kStop, "p-1"), "STALE");
  EXPECT_EQ(step(Action::kGone, "p-1"), "STALE");
  EXPECT_EQ(step(Action::kFailed, "p-1"), "STALE");
  silence("p-1");
  EXPECT_EQ(step(Action::kGone, "p-1"), "ok");
  EXPECT_EQ(shows(id), "PENDING");
}

TEST_F(PoolsTest, ChangesNameTheirInstance) {
  send(intent("p-1"));
  const InstanceChange late{Action::kGone, "p-1", "", instance("p-1").key};
  step(Action::kCancel, "p-1");
  send(intent("p-1"));
  EXPECT_EQ(send(late), "STALE");
}

TEST_F(PoolsTest, BacksOffLongerAfterEachRoundOfFailures) {
  for (const int64_t delay_ms : {10'000, 20'000, 40'000}) {
    for (const char* const name : {"p-1", "p-2"}) send(intent(name));
    for (const char* const name : {"p-1", "p-2"}) step(Action::kFailed, name);
    EXPECT_EQ(pool().status.retry_ms, time_ms + delay_ms);
    pass(delay_ms);
  }
  bring_up("p-1");
  EXPECT_EQ(pool().status.failures, 0U);
  EXPECT_EQ(pool().status.error, "");
  EXPECT_EQ(pool().status.failed_hosts, std::vector<std::string>{"p-2"});
}

TEST_F(PoolsTest, BacksOffIfAHostIsSmallerThanTheShape) {
  send(intent("p-1"));
  EXPECT_EQ(join("p-1", instance("p-1").key, "own", 3), "");
  EXPECT_EQ(pool().status.error.code(), "pool_host_too_small");
  EXPECT_TRUE(is_backing_off(pool().status, time_ms));
}

TEST_F(PoolsTest, CostsRunFromTheConfirmedStartAtThePriceOfTheTime) {
  send(intent("p-1"));
  pass(5000);
  step(Action::kStarted, "p-1");
  pass(10'000);
  Pool dearer = defined();
  dearer.price_micros *= 2;
  dearer.status.cost_micros = 1;
  put(dearer);
  step(Action::kStop, "p-1");
  pass(1000);
  EXPECT_EQ(status_at(pool(), time_ms).cost_micros, 12'000U);
  step(Action::kGone, "p-1");
  pass(60'000);
  EXPECT_EQ(status_at(pool(), time_ms).cost_micros, 12'000U);
  EXPECT_EQ(status_at(pool(), time_ms).host_ms, 11'000U);
}

TEST_F(PoolsTest, CannotLoseTrackOfItsHostsThroughAChange) {
  send(intent("p-1"));
  Pool moved = defined();
  moved.settings = {"region=b"};
  EXPECT_EQ(put(moved), "pool_provider_in_use");
  EXPECT_EQ(put(defined(), /*remove=*/true), "pool_has_hosts");
  ConfigChange change;
  change.put.pools = {moved};
  EXPECT_EQ(run(root(), change).message.code(), "pool_provider_in_use");
  change = {};
  change.remove.pools = {defined()};
  EXPECT_EQ(run(root(), change).message.code(), "pool_has_hosts");
  EXPECT_EQ(run(root(), HostControl{HostAction::kRemove, "p-1", ""}).status, 0);
  EXPECT_TRUE(instance("p-1").stopping());
  EXPECT_EQ(ask(root(), Action::kForget, "p-1"), "");
  EXPECT_EQ(run(root(), change).status, 0);
}

TEST_F(PoolsTest, RefusesInvalidDefinitions) {
  const auto with_edit = [this](auto edit) {
    Pool other = defined("q");
    edit(other);
    return put(other);
  };
  EXPECT_EQ(with_edit([](Pool& p) { p.name = "-q"; }), "pool_name_invalid");
  EXPECT_EQ(with_edit([](Pool& p) { p.provider = "../x"; }), "pool_provider_invalid");
  EXPECT_EQ(with_edit([](Pool& p) { p.settings = {"a=1", "a=2"}; }), "pool_setting_invalid");
  EXPECT_EQ(with_edit([](Pool& p) { p.cpus = 0; }), "pool_needs_cpus");
  EXPECT_EQ(with_edit([](Pool& p) { p.min_hosts = 3; }), "pool_value_too_large");
  EXPECT_EQ(with_edit([](Pool& p) { p.hosts = "n[1-999999999]"; }), "pool_value_too_large");
  EXPECT_EQ(with_edit([](Pool& p) { p.hosts = "n1"; }), "pool_has_too_few_names");
  EXPECT_EQ(with_edit([](Pool& p) { p.hosts = "p-[2-3]"; }), "pools_share_host");
  EXPECT_EQ(put(defined("q"), false, a_daemon(Role::kScheduler, "s")), "pool_change_denied");
}

TEST_F(PoolsTest, RecordsAStrayBeyondTheMaximumButNeverAKnownKey) {
  bring_up("p-1");
  bring_up("p-2");
  InstanceChange stray = intent("");
  stray.action = Action::kStray;
  EXPECT_EQ(send(stray), "ok");
  EXPECT_TRUE(instance(stray.key).stopping());
  stray.key = instance("p-1").key;
  EXPECT_EQ(send(stray), "STALE");
}

class StraysTest : public PoolsTest {
 protected:
  StraysTest() : PoolsTest(since(kVersion07)) {}

  std::string find_stray(const std::string& name) {
    InstanceChange stray = intent(name);
    stray.action = Action::kStray;
    EXPECT_EQ(send(stray), "ok");
    return stray.key;
  }
};

TEST_F(StraysTest, ItsWorkerCannotJoinWithoutACredential) {
  find_stray("p-1");
  EXPECT_EQ(join("p-1", ""), "pool_host_is_stopping");
  EXPECT_EQ(host("p-1").attrs.cpus, pool().cpus) << "jobs can still ask for that name";
}

TEST_F(StraysTest, OneThatHasJoinedIsStoppedOnlyAfterItsJobs) {
  boot("p-1");
  const JobId id = start(a_job(), {"p-1"});
  find_stray("p-1");
  ASSERT_TRUE(instance("p-1").draining());
  EXPECT_EQ(step(Action::kStop, "p-1"), "STALE");
  end(id, JobState::kCompleted);
  EXPECT_EQ(step(Action::kStop, "p-1"), "ok");
  EXPECT_EQ(step(Action::kGone, "p-1"), "ok");
  EXPECT_EQ(pool().status.hosts, 0U);
}

TEST_F(StraysTest, LeavesOtherInstancesAndTheSitesHostsAlone) {
  bring_up("p-1");
  boot("n1");
  for (const char* const name : {"p-1", "n1"}) {
    EXPECT_TRUE(instance(find_stray(name)).stopping());
    EXPECT_FALSE(host(name).drained);
  }
}

TEST_F(PoolsTest, TouchesOnlyHostsThatItStartedOrWasGiven) {
  boot("p-1");
  EXPECT_EQ(send({Action::kStop, "p-1"}), "STALE");
  EXPECT_EQ(ask(root(), Action::kDrain, "p-1"), "host_not_in_pool");
  EXPECT_EQ(ask(alice(), Action::kAdopt, "p-1"), "pool_change_denied");
  EXPECT_EQ(ask(root(), Action::kAdopt, "p-1"), "");
  EXPECT_EQ(instance("p-1").key.rfind(key_prefix_of(pool()) + "adopted-", 0), 0U);
  EXPECT_EQ(step(Action::kStop, "p-1"), "ok");
}

TEST_F(PoolsTest, AHostWithAFaultDoesNotEndTheFailures) {
  send(intent("p-1"));
  step(Action::kFailed, "p-1");
  pass(10'000);
  send(intent("p-1"));
  Join faulty{Role::kWorker, shape_of(pool(), "p-1"), 1, 30000};
  faulty.host.fault = "no driver";
  EXPECT_EQ(run(a_daemon(Role::kWorker, "p-1"), faulty).status, 0);
  EXPECT_EQ(pool().status.failures, 1U);
  EXPECT_EQ(join("p-1", ""), "");
  EXPECT_EQ(pool().status.failures, 0U);
}

TEST_F(PoolsTest, AReservationCanNameTheHostsOfAPoolFromTheSameChange) {
  boot("n1");
  ConfigChange change;
  change.put.pools = {defined("q")};
  change.put.reservations = {{"r", {"n1", "p-2", "q-2"}, 0, time_ms, time_ms + 1000, {"alice"}}};
  EXPECT_EQ(run(root(), change).message, "");
  change.put.reservations[0].hosts = {"q-3"};
  EXPECT_EQ(run(root(), change).message.code(), "no_such_host");
}

TEST_F(PoolsTest, AdmitsWhatOnlyAPoolCouldRun) {
  const auto submit = [this](uint32_t nodes, uint32_t cpus, const std::string& wanted = "") {
    JobSpec spec = with([&](JobOptions& options) {
      options.must_fit = true;
      options.features = "spot";
      options.wanted_hosts = wanted;
    });
    spec.nodes = nodes;
    spec.cpus = cpus;
    return run(alice(), spec).message.code();
  };
  Pool wide = defined();
  wide.hosts = "p-[1-9]";
  put(wide);
  EXPECT_EQ(submit(2, 4), "");
  EXPECT_EQ(submit(1, 4, "p-9"), "");
  EXPECT_EQ(submit(1, 5),
            since(kFirstVersion) < kVersion08 ? "resources_unavailable" : "hosts_lack_cpus");
  EXPECT_EQ(submit(3, 1), "too_few_eligible_hosts");
  bring_up("p-1");
  EXPECT_EQ(submit(2, 4), "");
  EXPECT_EQ(submit(3, 1), "too_few_eligible_hosts");
}

TEST_F(PoolsTest, ANoticeWarnsOrPreemptsEachJobOnce) {
  bring_up("p-1");
  const JobId warned = start(warned_job(), {"p-1"}), restartable = start(job_with(true), {"p-1"});
  const JobId plain = start(job_with(false), {"p-1"});
  EXPECT_EQ(ask(a_daemon(Role::kWorker, "p-2"), Action::kNotice, "p-1"), "pool_change_denied");
  for (int i = 0; i < 2; ++i)
    EXPECT_EQ(ask(a_daemon(Role::kWorker, "p-1"), Action::kNotice, "p-1"), "");
  EXPECT_EQ(host("p-1").state, HostState::kDrained);
  EXPECT_TRUE(instance("p-1").draining());
  EXPECT_EQ(job(warned).signals, 1U);
  EXPECT_EQ(job(warned).signal, SIGUSR1);
  EXPECT_EQ(shows(warned), "RUNNING @p-1");
  EXPECT_EQ(shows(restartable), "RUNNING to-kill @p-1");
  EXPECT_EQ(shows(plain), "RUNNING @p-1");
  end(restartable, JobState::kKilled);
  end(warned, JobState::kFailed, 1);
  end(plain, JobState::kFailed, 1);
  EXPECT_EQ(shows(restartable), "PENDING");
  EXPECT_EQ(shows(warned), "PENDING");
  EXPECT_EQ(shows(plain), "FAILED");
}

TEST_F(PoolsTest, AScriptThatTheWarningKillsRestartsOrFails) {
  boot("n1");
  JobSpec once = warned_job();
  once.requeue = false;
  const JobId restartable = start(warned_job(), {"n1"}), other = start(once, {"n1"});
  EXPECT_EQ(ask(root(), Action::kNotice, "n1"), "");
  for (const JobId id : {restartable, other}) {
    Report item = report("n1", NotifyKind::kFinish, id);
    item.outcome = JobState::kKilled;
    item.exit_signal = SIGUSR1;
    notify("n1", {item});
  }
  EXPECT_EQ(shows(restartable), "PENDING");
  EXPECT_EQ(shows(other), "FAILED");
  EXPECT_EQ(job(other).why, Why::kSignal);
}

TEST_F(PoolsTest, AJobThatCompletesAfterANoticeDoesNotRunAgain) {
  boot("n1");
  const JobId warned = start(warned_job(), {"n1"}), restartable = start(job_with(true), {"n1"});
  EXPECT_EQ(ask(root(), Action::kNotice, "n1"), "");
  for (const JobId id : {warned, restartable}) {
    end(id, JobState::kCompleted);
    EXPECT_EQ(shows(id), "COMPLETED");
  }
}

TEST_F(PoolsTest, ANoticeStaysTheCauseOfAJobThatWasStarting) {
  boot("n1");
  const JobId id = run(alice(), job_with(true)).job;
  dispatch(plan(id, {"n1"}));
  EXPECT_EQ(ask(root(), Action::kNotice, "n1"), "");
  notify("n1", {report("n1", NotifyKind::kStart, id)});
  end(id, JobState::kKilled);
  EXPECT_EQ(shows(id), "PENDING");
  EXPECT_EQ(job(id).attempts->earlier.at(0).reason.code(), "preempted_by_notice");
}

TEST_F(PoolsTest, ANoticeReachesTheStepsOnAllHosts) {
  bring_up("p-1");
  bring_up("p-2");
  const JobId id = start(warned_job(SignalTo::kSteps), {"p-1", "p-2"}), first = start_step(id);
  ask(root(), Action::kNotice, "p-2");
  EXPECT_EQ(job(id).signals, 0U);
  EXPECT_EQ(job(first).signals, 1U);
  EXPECT_EQ(job(first + 1).signals, 1U);
}

TEST_F(PoolsTest, ResumingAHostWithdrawsItsNotice) {
  bring_up("p-1");
  ask(root(), Action::kNotice, "p-1");
  run(root(), HostControl{HostAction::kResume, "p-1", ""});
  EXPECT_TRUE(instance("p-1").running());
  EXPECT_FALSE(instance("p-1").noticed);
}

TEST_F(PoolsTest, SurvivesASnapshot) {
  bring_up("p-1");
  StateBuilder builder;
  state.save(builder);
  const std::string before = state.fingerprint();
  state.swap(**builder.finish());
  EXPECT_EQ(state.fingerprint(), before);
  EXPECT_EQ(send(intent("p-2")), "ok");
}

}  // namespace
}  // namespace xce::state
