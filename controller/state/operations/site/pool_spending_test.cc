// Who pays for the hosts of pools, their spending limits, and the addresses of their hosts.
#include "model/configuration/pool_spending.h"

#include <gtest/gtest.h>

#include <optional>
#include <random>
#include <string>

#include "controller/state/restore.h"
#include "controller/state/snapshot.h"
#include "controller/state/testing/pools_testutil.h"
#include "model/accounting/budget.h"

namespace xce::state {
namespace {

constexpr int64_t kOneDayMs = 86'400'000;
constexpr uint64_t kCostPerS = 1000;  // of PoolCluster::defined()

class PoolSpendingTest : public ::testing::Test, protected PoolCluster {
 protected:
  explicit PoolSpendingTest(ClusterVersion version = since(kVersion06)) : PoolCluster(version) {}

  void pass_s(int seconds) {
    for (int i = 0; i < seconds; ++i) {
      time_ms += 1000;
      run(controller(), Tick{});
    }
  }
  JobId bring_up_for(const JobSpec& spec, const std::string& name = "p-1") {
    InstanceChange change = intent(name);
    change.owner_job = run(alice(), spec).job;
    change.planned_share = {{name, 1}};
    EXPECT_EQ(send(change), "ok");
    EXPECT_EQ(join(name, change.key), "");
    return change.owner_job;
  }
  uint64_t used(const std::string& user, const std::string& resource) const {
    std::optional<LedgerKey> position;
    for (const LedgerRow& row :
         read_ledger(state.ledger(), {}, state.now_ms(), &position, Viewer()).rows)
      if (row.user == user) return used_seconds(row.used, resource);
    return 0;
  }
  // Joining and stopping take 10 and 7 seconds.
  void limit_to(uint64_t host_s) {
    Pool limited = defined();
    limited.join_timeout_s = 10;
    limited.provider_timeout_s = limited.list_delay_s = 1;
    limited.daily_limit_micros = host_s * kCostPerS;
    ASSERT_EQ(put(limited, false, root(), /*knows_limits=*/true), "");
  }
  void step_clock(int64_t by_ms) {
    Entry entry;
    entry.time_ms = time_ms += by_ms;
    entry.clock_offset_ms = state.ledger().head().clock_offset_ms + by_ms;
    state.apply(++index, entry);
  }
  void restore_after_an_hour() {
    RestoreOptions how;
    how.index = index = restored_index(index, 0);
    how.now_ms = time_ms += 3'600'000;
    state.swap(**restore(state, how));
    Entry first;
    first.time_ms = first.serving_since_ms = time_ms;
    state.apply(++index, first);
  }
  std::string exhaust(uint32_t grace_s) {
    InstanceChange change{InstanceAction::kExhaust, "", "p"};
    change.grace_s = grace_s;
    return send(change);
  }
};

TEST_F(PoolSpendingTest, AJobPaysForItsShareDuringTheBootAndForTheHostUntilItIsReleased) {
  const JobId id = bring_up_for(job_with(false));
  pass_s(5);
  start_again(id, {"p-1"});
  EXPECT_EQ(used("alice", "cpu"), 5U);
  EXPECT_EQ(used("alice", "wall"), 0U);
  end(id, JobState::kCompleted);
  pass_s(3);
  ASSERT_EQ(step(InstanceAction::kRelease, "p-1"), "ok");
  pass_s(4);
  EXPECT_EQ(used("alice", kPoolHostsResource), 8U);
  EXPECT_EQ(used("(pool)", kPoolHostsResource), 4U);
  EXPECT_EQ(used("alice", kPoolCostResource), 29U);  // 8 s at 3.6 per hour, rounded up
}

class PoolSpendingOf07 : public PoolSpendingTest {
 protected:
  PoolSpendingOf07() : PoolSpendingTest(kVersion07) {}
};

TEST_F(PoolSpendingOf07, AJobWithTheMeaningsOf05DoesNotPayForTheBoot) {
  ConfigChange change;
  change.put.base_release = BaseRelease::k05;
  ASSERT_EQ(run(root(), change).status, 0);
  const JobId id = bring_up_for(job_with(false));
  change.put.base_release = BaseRelease::k06;
  ASSERT_EQ(run(root(), change).status, 0);
  pass_s(5);
  start_again(id, {"p-1"});
  EXPECT_EQ(used("alice", "cpu"), 0U);
  EXPECT_EQ(used("alice", kPoolHostsResource), 5U);
}

TEST_F(PoolSpendingTest, AHostPassesToTheJobThatTakesItsOwnersPlace) {
  const JobId first = bring_up_for(job_with(false));
  start_again(first, {"p-1"});
  const JobId second = start(job_with(false), {"p-1"});
  EXPECT_EQ(instance("p-1").owner_job, first);
  end(first, JobState::kCompleted);
  EXPECT_EQ(instance("p-1").owner_job, second);
}

TEST_F(PoolSpendingTest, ACancelledExclusiveJobPaysForTheWholeHostAndThePoolBacksOff) {
  JobSpec spec = job_with(false);
  spec.exclusive = true;
  order(alice(), JobAction::kKill, bring_up_for(spec));
  pass_s(5);
  ASSERT_EQ(step(InstanceAction::kStop, "p-1"), "ok");
  EXPECT_EQ(used("alice", "cpu"), 20U);
  EXPECT_EQ(pool().status.error.code(), "pool_host_never_used");
  EXPECT_EQ(pool().status.retry_ms, time_ms + 10'000);
}

TEST_F(PoolSpendingTest, AJobDoesNotPayForAHostThatHasFailed) {
  order(alice(), JobAction::kKill, bring_up_for(job_with(false)));
  pass_s(5);
  silence("p-1");
  ASSERT_EQ(step(InstanceAction::kStop, "p-1"), "ok");
  EXPECT_EQ(used("alice", "cpu"), 0U);
}

TEST_F(PoolSpendingTest, TheTimeBetweenABackupAndItsRestoreCostsNothing) {
  bring_up("p-1");
  pass_s(5);
  restore_after_an_hour();
  pass_s(2);
  EXPECT_EQ(status_at(pool(), time_ms).month_cost_micros, 7 * kCostPerS);
  EXPECT_EQ(used("(pool)", kPoolHostsResource), 7U);
}

TEST_F(PoolSpendingTest, ARestoreChargesNoJobForAHostThatWasBootingForIt) {
  bring_up_for(job_with(false));
  pass_s(5);
  restore_after_an_hour();
  pass_s(2);
  ASSERT_EQ(step(InstanceAction::kStop, "p-1"), "ok");
  EXPECT_EQ(used("alice", "cpu"), 0U);
}

TEST_F(PoolSpendingTest, NoSeriesOfClockStepsMakesAPoolRestPastTheEndOfTheDay) {
  step_clock(1000 * kOneDayMs - time_ms % kOneDayMs + kOneDayMs / 2);
  limit_to(20);
  bring_up("p-1");
  pass_s(15);
  ASSERT_EQ(exhaust(0), "ok");
  step_clock(-5000);
  EXPECT_EQ(pool().status.exhausted_ms, (time_ms / kOneDayMs + 1) * kOneDayMs);
  std::mt19937_64 random(1);
  for (int round = 0; round < 200; ++round) {
    const int64_t range_s = random() % 2 == 0 ? 3600 : 20 * 86'400;
    step_clock((static_cast<int64_t>(random() % (2 * range_s)) - range_s) * 1000);
    ASSERT_LE(pool().status.exhausted_ms, (time_ms / kOneDayMs + 1) * kOneDayMs) << round;
    if (random() % 2 == 0) exhaust(0);
  }
}

TEST_F(PoolSpendingTest, AHostWhoseMeterWasLostGetsANewOne) {
  struct WithoutMeters : StateBuilder {
    void meter(JobId /*id*/, const LedgerMeter& /*meter*/) override {}
    using StateBuilder::repair_ledger;
  } builder;
  bring_up("p-1");
  state.save(builder);
  builder.repair_ledger();
  state.swap(**builder.finish());
  pass_s(2);
  EXPECT_EQ(used("(pool)", kPoolHostsResource), 2U);
}

TEST_F(PoolSpendingTest, TheBackOffGrowsOnlyWhileTheJobStillWaits) {
  for (const auto& [waits, delay_ms] :
       {std::pair(true, 10'000), {true, 20'000}, {false, 10'000}, {true, 40'000}}) {
    const JobId id = bring_up_for(job_with(false));
    if (!waits) order(alice(), JobAction::kKill, id);
    ASSERT_EQ(step(InstanceAction::kStop, "p-1"), "ok");
    EXPECT_EQ(pool().status.retry_ms, time_ms + delay_ms);
    ASSERT_EQ(step(InstanceAction::kGone, "p-1"), "ok");
    pass_s(delay_ms / 1000);
  }
}

TEST_F(PoolSpendingTest, RefusesAStartForAJobThatNoLongerWaits) {
  InstanceChange change = intent("p-1");
  change.owner_job = run(alice(), job_with(false)).job;
  change.planned_share = {{"p-1", 1}};
  order(alice(), JobAction::kKill, change.owner_job);
  EXPECT_EQ(send(change), "STALE");
}

TEST_F(PoolSpendingTest, StartsOnlyHostsThatTheLimitCoversUntilTheyCouldBeStopped) {
  limit_to(33);
  bring_up("p-1");
  EXPECT_EQ(send(intent("p-2")), "STALE");
  limit_to(34);
  EXPECT_EQ(send(intent("p-2")), "ok");
}

TEST_F(PoolSpendingTest, StopsJobsWithTheirGracePeriodAndThenKillsThem) {
  limit_to(20);
  bring_up("p-1");
  const JobId restarts = start(job_with(true), {"p-1"}), plain = start(job_with(false), {"p-1"});
  pass_s(8);
  EXPECT_EQ(exhaust(5), "STALE");
  pass_s(1);
  ASSERT_EQ(exhaust(5), "ok");
  EXPECT_EQ(run(root(), HostControl{HostAction::kResume, "p-1"}).message.code(), "pool_cannot_pay");
  EXPECT_TRUE(instance("p-1").draining());
  ASSERT_EQ(exhaust(0), "ok");
  EXPECT_EQ(job(plain).kill_signal, 0);
  end(restarts, JobState::kKilled);
  EXPECT_EQ(shows(restarts), "PENDING");
  pass_s(5);
  ASSERT_EQ(exhaust(0), "ok");
  EXPECT_EQ(job(plain).kill_signal, 9);
  end(plain, JobState::kKilled);
  EXPECT_EQ(job(plain).state, JobState::kKilled);
  EXPECT_EQ(job(plain).reason.code(), "pool_limit_reached");
  EXPECT_EQ(pool().status.exhausted_ms, (time_ms / kOneDayMs + 1) * kOneDayMs);
}

TEST(SilentPoolHost, IsStoppedWithItsJobsWhichEndWhenTheProviderConfirmsThat) {
  for (const ClusterVersion version : {kVersion06, kVersion07}) {
    PoolCluster cluster(version);
    cluster.bring_up("p-1");
    const JobId id = cluster.start(PoolCluster::job_with(true), {"p-1"});
    ASSERT_EQ(cluster.ask(root(), InstanceAction::kDrain, "p-1"), "");
    EXPECT_EQ(cluster.step(InstanceAction::kStop, "p-1"), "STALE");
    cluster.silence("p-1");
    EXPECT_EQ(cluster.step(InstanceAction::kStop, "p-1"), version == kVersion06 ? "STALE" : "ok");
    if (version == kVersion06) continue;
    EXPECT_EQ(cluster.job(id).state, JobState::kRunning);
    EXPECT_EQ(cluster.join("p-1", cluster.instance("p-1").key), "pool_host_is_stopping");
    ASSERT_EQ(cluster.step(InstanceAction::kGone, "p-1"), "ok");
    EXPECT_EQ(cluster.job(id).state, JobState::kPending);
  }
}

TEST_F(PoolSpendingTest, AProgramThatDoesNotKnowTheLimitsKeepsThem) {
  limit_to(1000);
  ASSERT_EQ(put(pool()), "");
  Pool without = pool();
  without.daily_limit_micros = 0;
  ASSERT_EQ(put(without), "");
  EXPECT_EQ(pool().daily_limit_micros, 1000 * kCostPerS);
}

TEST_F(PoolSpendingTest, JobsAndStepsGetAddressesOnlyWithAHostThatAPoolHasNamed) {
  boot("n1");
  boot("n2");
  bring_up("p-1");
  EXPECT_EQ(job(start(job_with(false))).attempts->job_hosts->addresses, "");
  const JobId id = start(job_with(false), {"n1", "p-1"});
  EXPECT_EQ(job(start_step(id)).spec.step->host_addresses.get(), "10.0.0.1 p-1 machine\n");
  bring_up("p-2");  // on a machine of the same name
  EXPECT_EQ(job(start(job_with(false), {"p-1", "p-2"})).attempts->job_hosts->addresses,
            "10.0.0.1 p-1\n10.0.0.1 p-2\n");
}

TEST(PoolAllowanceTest, ANewDayRenewsTheDailyLimitButNotTheMonthlyOne) {
  Pool pool;
  pool.price_micros = kCostPerS * 3600;
  pool.daily_limit_micros = kCostPerS * 86'400;
  pool.status.billed_hosts = 1;
  const int64_t last_ms = kOneDayMs - 1000;
  EXPECT_EQ(allowance_to_run(pool, last_ms, 600).hosts, 1U);  // exactly enough for the whole day
  EXPECT_EQ(status_at(pool, kOneDayMs + 2000).day_cost_micros, 2 * kCostPerS);
  EXPECT_EQ(status_at(pool, kOneDayMs + 2000).month_cost_micros, 86'402 * kCostPerS);
  pool.monthly_limit_micros = pool.daily_limit_micros;
  EXPECT_EQ(allowance_to_run(pool, last_ms, 600).hosts, 0U);
  EXPECT_EQ(allowance_to_run(pool, last_ms, 600).renewal_ms, 31 * kOneDayMs);
}

}  // namespace
}  // namespace xce::state
