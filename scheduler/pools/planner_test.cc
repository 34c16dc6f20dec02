#include "scheduler/pools/planner.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <random>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "model/codes/code.h"
#include "scheduler/policy/explain/why.h"
#include "scheduler/policy/policy_testutil.h"
#include "scheduler/policy/view/snapshot.h"

namespace xce::sched {
namespace {

// Also plays the controllers' part for pools.
class PoolStory : public Story {
 public:
  PoolStory() { queue("default"); }

  Pool& pool(const std::string& name, uint32_t max_hosts = 4, uint64_t price = 1) {
    const auto [it, is_new] = pools.try_emplace(name);
    if (is_new) {
      it->second.name = name;
      it->second.cpus = 4;
      it->second.memory_mb = 1000;
      it->second.max_hosts = max_hosts;
      it->second.price_micros = price;
    }
    return it->second;
  }
  // Such as "start a-1, stop a-2". The changes are carried out.
  std::string plan() {
    tell();
    for (const auto& [name, one] : pools) {
      Policy policy;
      policy.kind = PolicyKind::kPool;
      policy.pool = one;
      put(policy);
    }
    std::string text;
    for (const InstanceChange& change : plan_for_demand(&view, now_ms, plan_options, demand())) {
      text += (text.empty() ? "" : ", ") + std::string(name_of(change.action)) + " " + change.host;
      carry_out(change);
    }
    return text;
  }
  // From a copy of the view, as in the scheduler.
  HostDemand demand() {
    view.set_now(now_ms);
    view.release_parked(now_ms);
    Snapshot snapshot = Snapshot::for_pools(plan_options.max_jobs);
    while (snapshot.read(view)) {
    }
    return find_demand(snapshot.build(now_ms).get(), now_ms, plan_options);
  }
  template <typename Edit>
  void edit(const std::string& name, const Edit& edit) {
    Host& host = hosts[name];
    Instance instance = host.instance_of_pool;
    edit(host, instance);
    host.instance_of_pool = std::move(instance);
    host.modify_index = ++revision;
    view.put_host(host);
  }
  void join_all() {
    for (const auto& [name, known] : hosts) {
      if (!known.instance_of_pool->starting()) continue;
      edit(name, [this](Host& host, Instance& instance) {
        host.state = HostState::kUp;
        instance.phase = InstancePhase::kRunning;
        instance.idle_ms = now_ms;
      });
    }
  }
  void remove(const std::string& name) {
    hosts.erase(name);
    view.remove_host(name, ++revision);
  }
  void back_off(const std::string& name) {
    pool(name).status.retry_ms = now_ms + 600'000;
    pool(name).status.error = "no capacity";
  }

  std::map<std::string, Pool> pools;
  std::map<std::string, Host> hosts;
  PlanOptions plan_options;
  uint32_t exhausted_with_grace_s = 0;

 private:
  void carry_out(const InstanceChange& change) {
    if (change.action == InstanceAction::kExhaust) {
      exhausted_with_grace_s = change.grace_s;
      pool(change.pool).status.exhausted_ms = now_ms + 3'600'000;
      for (const auto& [name, known] : hosts) carry_out({InstanceAction::kDrain, name});
      return;
    }
    edit(change.host, [&](Host& host, Instance& instance) {
      if (change.action == InstanceAction::kRelease) {
        instance.owner_job = 0;
        instance.planned_share.clear();
        return;
      }
      host.drained = change.action == InstanceAction::kDrain;
      host.state = host.drained ? HostState::kDrained : HostState::kGone;
      instance.phase = host.drained ? InstancePhase::kDraining : InstancePhase::kStopping;
      if (change.action != InstanceAction::kStart) return;
      host.attrs.name = change.host;
      host.attrs.cpus = pool(change.pool).cpus;
      host.attrs.memory_mb = pool(change.pool).memory_mb;
      host.attrs.gres = pool(change.pool).gres;
      instance.phase = InstancePhase::kStarting;
      instance.pool = change.pool;
      instance.key = change.host;
      instance.for_job = change.for_job;
      instance.requested_ms = now_ms;
      instance.owner_job = change.owner_job;
      instance.planned_share = change.planned_share;
      if (change.owner_job == 0) return;
      const JobSpec& owner = std::prev(jobs.upper_bound(change.owner_job))->second.spec;
      instance.owner_user = owner.user;
      instance.owner_queue = argument_of(change.reason, "queue");
    });
  }
};

class PlannerTest : public ::testing::Test, protected PoolStory {};

TEST_F(PlannerTest, AJobForWhichAPoolIsKeptEmptyAlsoGetsTheClustersHosts) {
  host("n1", 4);
  host("n2", 4);
  pool("a", 2);
  for (const auto& [id, nodes, hours] : {std::tuple(1, 2, 10), {2, 4, 1}, {3, 1, 24}}) {
    JobSpec& spec = job(id, 4).spec;
    spec.nodes = nodes;
    spec.time_limit_s = hours * 3600;
  }
  tell();
  EXPECT_EQ(round(), std::vector<JobId>{1});
  EXPECT_EQ(plan(), "");
  end(1);
  EXPECT_EQ(round(), std::vector<JobId>{});
  EXPECT_EQ(plan(), "start a-1, start a-2");
  join_all();
  EXPECT_EQ(round(), std::vector<JobId>{2});
}

// Job 1 fills n1 for 100 s. Job 3 needs that, the idle n2 and a host that the pool could start.
class LaterHostsTest : public PlannerTest {
 protected:
  LaterHostsTest() {
    pool("a", 1);
    host("n1", 4);
    job(1, 4).spec.time_limit_s = 100;
    plan();
    round();
    host("n2", 4);
    options(2, 4, [](JobOptions& asked) { asked.wanted_hosts = "n1"; }).spec.time_limit_s = 1000;
    job(3, 4).spec.nodes = 3;
  }

  bool backfills(uint32_t time_limit_s) {
    job(4).spec.time_limit_s = time_limit_s;
    tell();
    return round() == std::vector<JobId>{4};
  }
};

TEST_F(LaterHostsTest, TheirClaimBeginsAfterThePromiseOfAnEarlierJob) {
  EXPECT_FALSE(backfills(1200));
  EXPECT_TRUE(backfills(500));
}

TEST_F(LaterHostsTest, NothingIsClaimedWhileThePoolBacksOff) {
  back_off("a");
  plan();
  EXPECT_TRUE(backfills(1200));
}

TEST_F(PlannerTest, EachJobKeepsItsExistingHostsWhileItsOthersBoot) {
  pool("a", 2);
  host("n1", 4);
  host("n2", 4);
  for (const JobId id : {1, 2}) {
    const std::string name = "n" + std::to_string(3 - id);
    options(id, 4, [&](JobOptions& asked) { asked.refused_hosts = name; }).spec.nodes = 2;
  }
  ASSERT_EQ(plan(), "start a-1, start a-2");
  job(3).spec.time_limit_s = 60;
  tell(3);
  EXPECT_EQ(round(), std::vector<JobId>{});
  join_all();
  EXPECT_EQ(round(), (std::vector<JobId>{1, 2}));
}

TEST_F(PlannerTest, StartsNoHostForTasksWhoseRoomIsBeingMade) {
  pool("a");
  host("n1", 4);
  queue("low").priority = -1;
  queue("low").preemptible = true;
  job(1, 4).spec.queue = "low";
  tell();
  round();
  array(2, 2, 2);
  tell();
  for (const size_t step : {1, 256}) {
    plan_options.round.max_evictors = plan_options.round.max_dispatches = step;
    EXPECT_EQ(plan(), "");
  }
  round();
  EXPECT_EQ(plan(), "");
}

TEST_F(PlannerTest, StartsAsManyHostsAsTheJobsFillAndOnlyOnce) {
  pool("a");
  array(1, 9);
  EXPECT_EQ(plan(), "start a-1, start a-2, start a-3");
  EXPECT_EQ(reason(1), "starting 3 hosts");
  EXPECT_EQ(plan(), "");
  EXPECT_EQ(reason(1), "starting 3 hosts");
  EXPECT_EQ(round(), std::vector<JobId>{});
  join_all();
  EXPECT_EQ(round().size(), 9U);
}

TEST_F(PlannerTest, StopsAtTheMaximumAndCountsStoppingHosts) {
  pool("a", 2).hosts = "a-[1-5]";
  array(1, 100, 4);
  EXPECT_EQ(plan(), "start a-1, start a-2");
  now_ms += 600'000;
  EXPECT_EQ(plan(), "stop_failed a-1, stop_failed a-2");
  pool("a").status.hosts = 2;
  EXPECT_EQ(plan(), "");
  EXPECT_EQ(coded_reason(1).code(), "waiting_for_pool_room");
  remove("a-1");
  pool("a").status.failed_hosts = {"a-1"};
  EXPECT_EQ(plan(), "start a-3");
}

TEST_F(PlannerTest, StartsNothingForAJobThatIsHeldBack) {
  pool("a");
  queue("default").max_running = 1;
  job(1, 4);
  job(2, 4);
  job(3, 4).spec.dependencies = std::vector<Dependency>{{DependencyKind::kAfterOk, 1}};
  job(4, 4).state = JobState::kHeld;
  options(5, 4, [this](JobOptions& asked) { asked.begin_ms = now_ms + 1; });
  options(6, 4, [](JobOptions& asked) { asked.licenses = {{"none", 1}}; });
  job(7, 5);
  EXPECT_EQ(plan(), "start a-1");
  queue("default").max_running = 0;
  EXPECT_EQ(plan(), "start a-2");
}

TEST_F(PlannerTest, StopsUnusedHostsThatExceedTheLimitsOfAJobThatNeedsAnother) {
  pool("a", 6);
  queue("default").max_cpus_per_user = 5;
  const auto ask = [this](JobId id, const std::string& user) {
    const std::string host = "a-" + std::to_string(id);
    options(id, 1, [&host](JobOptions& asked) { asked.wanted_hosts = host; }).spec.user = user;
    std::string changes = plan();
    jobs[id].state = JobState::kKilled;
    return changes;
  };
  EXPECT_EQ(ask(1, "ann"), "start a-1");
  join_all();
  EXPECT_EQ(ask(2, "ann"), "start a-2");  // 4 unused CPUs, and the job's
  EXPECT_EQ(ask(3, "bob"), "start a-3");
  EXPECT_EQ(ask(4, "ann"), "stop a-2, start a-4");
  EXPECT_EQ(plan(), "");
}

TEST_F(PlannerTest, WaitsForAllHostsOfAJobBeforeItJudgesTheirRacks) {
  pool("a");
  options(1, 1, [](JobOptions& asked) { asked.max_racks = 1; }).spec.nodes = 2;
  EXPECT_EQ(plan(), "start a-1, start a-2");
  edit("a-1", [this](Host& host, Instance& instance) {
    host.location = "r1";
    host.state = HostState::kUp;
    instance.phase = InstancePhase::kRunning;
    instance.idle_ms = now_ms;
  });
  EXPECT_EQ(plan(), "");
}

TEST_F(PlannerTest, DoesNotBackOffBecauseAnotherHostOfTheJobIsLost) {
  pool("a", 1);
  host("own", 4);
  job(1).spec.nodes = 2;
  EXPECT_EQ(plan(), "start a-1");
  join_all();
  host_state("own", 4, HostState::kDrained);
  EXPECT_EQ(plan(), "stop a-1");
}

TEST_F(PlannerTest, AddsHostsToUnusedOnesThatAMultiHostJobCanUse) {
  pool("a");
  queue("default").max_cpus_per_user = 8;
  job(1, 4);
  EXPECT_EQ(plan(), "start a-1");
  jobs[1].state = JobState::kKilled;
  join_all();
  job(2, 4).spec.nodes = 2;
  EXPECT_EQ(plan(), "start a-2");
}

TEST_F(PlannerTest, StartsNoHostThatIsReservedForOthers) {
  pool("a", 2);
  view.put_reservation({"r", {"a-1", "a-2"}, 0, now_ms, now_ms + 600'000, {"bob"}});
  job(1);
  EXPECT_EQ(plan(), "");
  EXPECT_EQ(why(1), Why::kReservation);
  job(2).spec.user = "bob";
  EXPECT_EQ(plan(), "start a-1");
}

TEST_F(PlannerTest, SaysWhyNoPoolHelps) {
  pool("a");
  pool("off", 0).cpus = 8;
  view.put_reservation({"r", {"a-1", "a-2"}, 0, now_ms, now_ms + 600'000, {"bob"}});
  job(1).spec.nodes = 3;
  job(2, 8);
  job(3, 16);
  EXPECT_EQ(plan(), "");
  EXPECT_EQ(why(1), Why::kReservation);
  EXPECT_EQ(reason(2), "no pool can start the hosts that it needs; pool off has a maximum of 0");
  EXPECT_EQ(reason(3), "no pool can start the hosts that it needs");
  host("own", 1);
  tell();
  EXPECT_EQ(reason(3),
            "no host has 16 cpus (the largest has 1); no pool can start the hosts that it needs");
}

TEST_F(PlannerTest, DoesNotSayThatAJobWithTooManyRequiredHostsWaitsForAPool) {
  pool("a");
  host("n1", 4);
  host("n2", 4);
  options(1, 1, [](JobOptions& asked) { asked.wanted_hosts = "n[1-2]"; });
  EXPECT_EQ(plan(), "");
  EXPECT_EQ(coded_reason(1).code(), "required_hosts_exceed_maximum");
}

TEST_F(PlannerTest, SaysThatNoPoolHasRoomForAllTasks) {
  pool("a", 2);
  options(1, 1, [](JobOptions& asked) { asked.tasks = 9; });
  options(2, 1, [](JobOptions& asked) {
    asked.tasks = 5;
    asked.max_nodes = 1;
  });
  options(3, 1, [](JobOptions& asked) { asked.tasks = 8; });
  EXPECT_EQ(plan(), "start a-1, start a-2");
  EXPECT_EQ(reason(1), "no pool can start the hosts that it needs");
  EXPECT_EQ(reason(2), "no pool can start the hosts that it needs");
  options(4, 1, [](JobOptions& asked) { asked.tasks = 8; });
  EXPECT_EQ(plan(), "");
  EXPECT_EQ(why(4), Why::kPriority);  // behind job 3
}

TEST_F(PlannerTest, NamesTheLimitOrReservationThatLeavesTooFewHostsForTasks) {
  pool("a", 3);
  view.put_reservation({"r", {"a-3"}, 0, now_ms, now_ms + 600'000, {"bob"}});
  Quota quota;
  quota.max_hosts = 1;
  account("small", "", 1, quota);
  options(1, 1, [](JobOptions& asked) { asked.tasks = 12; });
  options(2, 1, [](JobOptions& asked) { asked.tasks = 8; }).spec.account = "small";
  EXPECT_EQ(plan(), "");
  EXPECT_EQ(why(1), Why::kReservation);
  EXPECT_EQ(reason(2), "no pool can start the hosts that it needs within its limit on hosts");
}

TEST_F(PlannerTest, NamesTheRackOptionsThatNoPoolMeets) {
  pool("a");
  Policy policy;
  policy.kind = PolicyKind::kTopology;
  policy.topology = Topology{{{"r1", "a-[1-2]"}, {"r2", "a-[3-4]"}}, {}};
  put(policy);
  options(1, 1, [](JobOptions& asked) { asked.max_racks = 1; });
  jobs[1].spec.nodes = 3;
  EXPECT_EQ(plan(), "");
  EXPECT_EQ(coded_reason(1).code(), "waiting_for_pool_racks");
}

TEST_F(PlannerTest, BacksOffIfTheNewHostsCannotRunTheirJob) {
  for (const uint32_t max_hosts : {2, 4}) {
    PoolStory story;
    story.pool("a", max_hosts);
    story.options(1, 1, [](JobOptions& asked) { asked.max_racks = 1; }).spec.nodes = 2;
    EXPECT_EQ(story.plan(), "start a-1, start a-2");
    for (const char* const name : {"a-1", "a-2"})
      story.edit(name, [name](Host& host, Instance&) { host.location = name; });
    story.join_all();
    EXPECT_EQ(story.plan(), "stop_failed a-1, stop_failed a-2") << max_hosts;
  }
}

TEST_F(PlannerTest, BacksOffIfASingleHostJobCannotUseItsHost) {
  pool("a");
  options(1, 1, [](JobOptions& asked) { asked.container_image = "image"; });
  EXPECT_EQ(plan(), "start a-1");
  edit("a-1", [](Host& host, Instance&) { host.attrs.lacks_container_runtime = true; });
  join_all();
  EXPECT_EQ(plan(), "stop_failed a-1");
}

TEST_F(PlannerTest, ReleasesAHostThatItKeepsBeyondTheIdleTime) {
  pool("a").min_hosts = 1;
  job(1, 1);
  EXPECT_EQ(plan(), "start a-1");
  jobs[1].state = JobState::kKilled;
  join_all();
  EXPECT_EQ(plan(), "");
  now_ms += 600'000;
  EXPECT_EQ(plan(), "release a-1");
  EXPECT_EQ(plan(), "");
}

TEST_F(PlannerTest, StartsWhatItsLimitCoversAndGivesUpAllBeforeTheMoneyRunsOut) {
  // At 1 per second, joining and stopping cost 725, and stopping alone 125.
  Pool& limited = pool("a", 4, 3'600'000'000);
  limited.monthly_limit_micros = 1'600'000'000;
  for (const JobId id : {1, 2, 3}) job(id, 4).spec.time_limit_s = 10;
  EXPECT_EQ(plan(), "start a-1, start a-2");
  join_all();
  EXPECT_EQ(round().size(), 2U);
  limited.status.hosts = 2;
  limited.status.counted_ms = now_ms;
  limited.status.month_cost_micros = 1'290'000'000;
  EXPECT_EQ(plan(), "");
  EXPECT_EQ(coded_reason(3).code(), "waiting_for_pool_limit");
  for (const char* const name : {"a-1", "a-2"})
    edit(name, [](Host& host, Instance&) { host.running_jobs = 1; });
  ++limited.status.month_cost_micros;
  EXPECT_EQ(plan(), "exhaust ");
  EXPECT_EQ(exhausted_with_grace_s, 30U);
  EXPECT_EQ(plan(), "");
  limited.status.month_cost_micros += 60'000'000;
  EXPECT_EQ(plan(), "exhaust ");
  EXPECT_EQ(exhausted_with_grace_s, 0U);
}

TEST_F(PlannerTest, StopsADrainingSilentHostWithJobsAtTheLimitOrAfterTheJoinTimeout) {
  Pool& limited = pool("a", 1, 3'600'000'000);
  limited.monthly_limit_micros = 1'500'000'000;
  job(1, 4).spec.time_limit_s = 10;
  EXPECT_EQ(plan(), "start a-1");
  join_all();
  EXPECT_EQ(round().size(), 1U);
  const auto drain_and_silence = [this](Host& host, Instance& instance) {
    host.running_jobs = 1;
    host.state = HostState::kUnreachable;
    host.unreachable_ms = now_ms;
    instance.phase = InstancePhase::kDraining;
  };
  edit("a-1", drain_and_silence);
  EXPECT_EQ(plan(), "");
  now_ms += 600'000;
  EXPECT_EQ(plan(), "stop a-1");
  edit("a-1", drain_and_silence);
  EXPECT_EQ(plan(), "");
  limited.status.counted_ms = now_ms;
  limited.status.month_cost_micros = 1'400'000'000;
  EXPECT_EQ(plan(), "stop a-1");
}

TEST_F(PlannerTest, StopsIdleHostsFirstAndReservesAGracePeriodOnlyForItsOwnHost) {
  Pool& limited = pool("a", 3, 3'600'000'000);
  limited.min_hosts = 3;
  Recovery slow;
  slow.grace_s = 3600;
  job(1, 4).spec.recovery = slow;
  job(2, 4);
  EXPECT_EQ(plan(), "start a-1, start a-2, start a-3");
  join_all();
  EXPECT_EQ(round().size(), 2U);
  limited.monthly_limit_micros = 3'000'000'000;
  limited.status.counted_ms = now_ms;
  limited.status.month_cost_micros = 2'000'000'000;
  EXPECT_EQ(plan(), "stop a-3");
  remove("a-3");
  limited.status.month_cost_micros = 2'419'000'000;  // (300 + 125) + (30 + 125) are left, and 1
  EXPECT_EQ(plan(), "");
  limited.status.month_cost_micros += 2'000'000;
  EXPECT_EQ(plan(), "exhaust ");
}

TEST_F(PlannerTest, StartsOnlyJobsWhoseTimeLimitsItsMoneyCovers) {
  Pool& limited = pool("a", 4, 3'600'000'000);
  limited.daily_limit_micros = 10'000'000'000;
  job(1, 4);
  for (const JobId id : {2, 3}) job(id, 4).spec.time_limit_s = 6000;
  job(4, 4).spec.time_limit_s = 60;
  EXPECT_EQ(plan(), "start a-1, start a-2");
  join_all();
  EXPECT_EQ(round().size(), 2U);
  EXPECT_EQ(plan(), "");
  EXPECT_EQ(coded_reason(1).code(), "pool_needs_time_limit");
  EXPECT_EQ(coded_reason(3).code(), "waiting_for_pool_money");
}

TEST_F(PlannerTest, ARunningHostTakesOnlyJobsThatThePoolCanFinish) {
  Pool& limited = pool("a", 2, 3'600'000'000);
  limited.daily_limit_micros = 10'000'000'000;
  limited.min_hosts = 1;
  EXPECT_EQ(plan(), "start a-1");
  join_all();
  job(1, 1).spec.time_limit_s = 12'000;
  tell();
  EXPECT_EQ(round().size(), 0U);
  EXPECT_EQ(coded_reason(1).code(), "waiting_for_pool_money");
  // Jobs that share a host share its cost.
  for (const JobId id : {2, 3}) job(id, 1).spec.time_limit_s = 9500;
  tell();
  EXPECT_EQ(round().size(), 2U);
  limited.min_hosts = 2;
  EXPECT_EQ(plan(), "") << "a further host would spend what these jobs need";
}

TEST_F(PlannerTest, SaysThatALimitIsTooLowForAJob) {
  pool("a", 4, 3'600'000'000).daily_limit_micros = 1'500'000'000;
  job(1, 1).spec.nodes = 3;
  EXPECT_EQ(plan(), "");
  EXPECT_EQ(coded_reason(1).code(), "pool_limit_below_job");
}

TEST_F(PlannerTest, TheOwnerIsInTheQueueThatCanUseThePool) {
  pool("a");
  queue("default").hosts = "n1";
  queue("cloud");
  options(1, 1, [](JobOptions& asked) { asked.queues = {"default", "cloud"}; });
  EXPECT_EQ(plan(), "start a-1");
  EXPECT_EQ(hosts["a-1"].instance_of_pool->owner_queue, "cloud");
}

TEST_F(PlannerTest, StartsNothingBeyondABudget) {
  pool("a");
  Policy policy;
  policy.association.account = "lab";
  policy.association.budgets = {{"cpu", 8}};
  put(policy);
  array(1, 4, 4).spec.account = "lab";
  jobs[1].spec.time_limit_s = 60;
  EXPECT_EQ(plan(), "start a-1, start a-2");
}

TEST_F(PlannerTest, PrefersExistingHostsThenTheCheapestPoolThatFits) {
  host("own", 4);
  pool("a", 4, 9).gres = {{"gpu", 1}};
  pool("b", 1, 1);
  pool("c", 4, 2);
  job(1, 4).spec.gres = std::vector<Gres>{{"gpu", 1}};
  array(2, 3, 4);
  EXPECT_EQ(plan(), "start b-1, start c-1, start a-1");
}

TEST_F(PlannerTest, TriesTheNextPoolWhileOneBacksOff) {
  pool("a");
  back_off("a");
  job(1);
  EXPECT_EQ(plan(), "");
  EXPECT_EQ(coded_reason(1).code(), "waiting_for_pool_retry");
  pool("b", 4, 5);
  EXPECT_EQ(plan(), "start b-1");
}

TEST_F(PlannerTest, AJobStaysOnItsBootingHostWhenACheaperOneBootsForALaterJob) {
  pool("cheap", 4, 1).cpus = 2;
  pool("large", 4, 5).cpus = 5;
  job(1, 4);
  ASSERT_EQ(plan(), "start large-1");
  job(2, 1);
  now_ms += 1000;
  ASSERT_EQ(plan(), "");
  job(3, 2);
  now_ms += 1000;
  ASSERT_EQ(plan(), "start cheap-1");
  now_ms += 1000;
  EXPECT_EQ(plan(), "");
}

TEST_F(PlannerTest, AMultiHostJobGetsAllItsHostsOrGivesThemBack) {
  pool("a", 3);
  job(1).spec.nodes = 4;
  EXPECT_EQ(plan(), "");
  pool("a").max_hosts = 4;
  EXPECT_EQ(plan(), "start a-1, start a-2, start a-3, start a-4");
  EXPECT_EQ(reason(1), "starting 4 hosts");
  remove("a-3");
  remove("a-4");
  back_off("a");
  EXPECT_EQ(plan(), "stop a-1, stop a-2");
}

TEST(PlannerOrderTest, GivesHostsBackInAnyOrderOfJoinsFailureAndBackOff) {
  const auto join = [](PoolStory* s, const char* name) {
    s->edit(name, [s](Host& host, Instance& instance) {
      host.state = HostState::kUp;
      instance.phase = InstancePhase::kRunning;
      instance.idle_ms = s->now_ms;
    });
  };
  std::string events = "12bf";  // a-1 and a-2 join, the pool backs off, and a-3 is removed
  do {
    PoolStory s;
    s.pool("a", 3);
    s.job(1).spec.nodes = 3;
    ASSERT_EQ(s.plan(), "start a-1, start a-2, start a-3");
    for (const char event : events.substr(0, std::max(events.find('b'), events.find('f')) + 1)) {
      if (event == 'b') s.back_off("a");
      if (event == 'f') s.remove("a-3");
      if (event == '1' || event == '2') join(&s, event == '1' ? "a-1" : "a-2");
      s.round();
    }
    s.plan();
    EXPECT_TRUE(s.hosts["a-1"].instance_of_pool->stopping()) << events;
    EXPECT_TRUE(s.hosts["a-2"].instance_of_pool->stopping()) << events;
  } while (std::next_permutation(events.begin(), events.end()));
}

TEST_F(PlannerTest, AMultiHostJobUsesIdleHostsFirstAndMaySpanPools) {
  host("z1", 4);
  host("z2", 4);
  pool("a");
  job(1, 4).spec.nodes = 4;
  EXPECT_EQ(plan(), "start a-1, start a-2");
  pool("b", 1, 2);
  job(2, 4).spec.nodes = 3;
  EXPECT_EQ(plan(), "start a-3, start a-4, start b-1");
}

TEST_F(PlannerTest, CompletesTheHostsOfAJobWithANameThatHasFailed) {
  pool("a", 3).hosts = "a-[1-5]";
  pool("a").min_hosts = 2;
  pool("a").status.failed_hosts = {"a-2", "a-3", "a-4"};
  EXPECT_EQ(plan(), "start a-1, start a-5");
  join_all();
  job(1, 4).spec.nodes = 3;
  EXPECT_EQ(plan(), "start a-2");
}

TEST_F(PlannerTest, StartsTheHostThatAJobNames) {
  pool("a", 1).hosts = "n[1-50]";
  options(1, 1, [](JobOptions& asked) { asked.wanted_hosts = "n37"; });
  EXPECT_EQ(plan(), "start n37");
}

TEST_F(PlannerTest, EachPartGetsTheCheapestPoolThatFitsIt) {
  pool("dear", 4, 30).gres = {{"gpu", 4}};
  pool("large", 4, 1).cpus = 64;
  pool("small", 4, 2);
  options(1, 1, [](JobOptions& asked) {
    asked.parts = {{1, 2}, {2, 1, 0, {{"gpu", 4}}}};
  }).spec.nodes = 3;
  EXPECT_EQ(plan(), "start large-1, start dear-1, start dear-2");
  EXPECT_EQ(plan(), "");
  join_all();
  EXPECT_EQ(round(), std::vector<JobId>{1});
}

TEST_F(PlannerTest, AJobThatSpansPoolsTakesTheCheapestHosts) {
  pool("spot", 2, 1);
  pool("standard", 2, 10);
  pool("premium", 4, 300);
  job(1, 4).spec.nodes = 3;
  EXPECT_EQ(plan(), "start spot-1, start spot-2, start standard-1");
  EXPECT_EQ(plan(), "");
}

TEST_F(PlannerTest, AMultiHostJobUsesPartlyUsedHostsFirst) {
  for (const char* const name : {"z1", "z2", "z3"}) host(name, 16);
  job(1).spec.nodes = 3;
  tell();
  round();
  pool("a", 8);
  job(2, 4).spec.nodes = 4;
  EXPECT_EQ(plan(), "start a-1");
  join_all();
  EXPECT_EQ(round(), std::vector<JobId>{2});
}

TEST_F(PlannerTest, StartsNoCheapHostForTasksThatFitANeededOne) {
  pool("cheap", 2, 1);
  pool("dear", 2, 30).cpus = 32;
  options(1, 1, [](JobOptions& asked) { asked.tasks = 24; });
  EXPECT_EQ(plan(), "start dear-1");
}

TEST_F(PlannerTest, StartsAHostIfTheExistingOnesWouldExceedALimit) {
  for (const char* const name : {"z1", "z2"}) host(name, 2);
  pool("a");
  Policy policy;
  policy.association.account = "lab";
  policy.association.quota.max_hosts = 1;
  put(policy);
  options(1, 1, [](JobOptions& asked) { asked.tasks = 4; }).spec.account = "lab";
  EXPECT_EQ(plan(), "start a-1");
}

TEST_F(PlannerTest, AJobsOwnHostsAreNotReportedAsFillingThePool) {
  pool("a");
  job(1, 4).spec.nodes = 3;
  plan();
  pool("a").status.hosts = 3;
  EXPECT_EQ(plan(), "");
  const EstimateLimits estimates;
  Forecast forecast(gather_outlook(view, now_ms, estimates), estimates);
  const std::vector<Reason> obstacles = explain_job(&forecast, 1).obstacles;
  ASSERT_EQ(obstacles.size(), 1U);
  EXPECT_EQ(obstacles[0].words.text(), "starting 3 hosts");
}

TEST_F(PlannerTest, SmallJobsCannotStarveALargeOne) {
  pool("a", 3);
  queue("default").max_time_s = 100;
  job(1, 4).spec.time_limit_s = 100;
  ASSERT_EQ(plan(), "start a-1");
  join_all();
  round();
  job(2, 4).spec.nodes = 3;
  EXPECT_EQ(plan(), "");
  now_ms += 100'000;
  EXPECT_EQ(plan(), "start a-2, start a-3");
  join_all();
  now_ms += 700'000;
  EXPECT_EQ(plan(), "");
  job(3, 4);
  tell(3);
  end(1);
  EXPECT_EQ(round(), std::vector<JobId>{2});
}

TEST_F(PlannerTest, ServesAnOverdueJobBehindAnyNumberOfClasses) {
  constexpr JobId kLarge = 300;
  pool("a", 3);
  queue("default").max_time_s = 100;
  job(1, 4).spec.time_limit_s = 100;
  ASSERT_EQ(plan(), "start a-1");
  join_all();
  round();
  for (JobId id = 2; id < kLarge; ++id) job(id, 4 + id);  // each is too large for the pool
  job(kLarge, 4).spec.nodes = 3;
  EXPECT_EQ(plan(), "");
  now_ms += 100'000;
  EXPECT_EQ(plan(), "start a-2, start a-3");
}

TEST_F(PlannerTest, JudgesEveryJobWhoseHostsHaveStarted) {
  constexpr JobId kJobs = 120;
  pool("a", 2 * kJobs);
  for (JobId id = 1; id <= kJobs; ++id) job(id, 4).spec.nodes = 2;
  plan();
  // Now only one job fits at a time, and the last one never does.
  for (JobId id = 1; id <= kJobs; ++id) jobs.at(id).spec.nodes = 2 * kJobs + (id == kJobs ? 1 : 0);
  tell();
  const HostDemand found = demand();
  EXPECT_EQ(found.hopeful.count(kJobs - 1), 1U);
  EXPECT_EQ(found.hopeful.count(kJobs), 0U);
}

TEST_F(PlannerTest, StartsNoHostsThatWouldWaitForHours) {
  OrderSettings order;
  order.overdue_after_s = 60;
  view.set_order(order);
  pool("a", 3);
  queue("default").max_time_s = 200'000;
  job(1, 4).spec.time_limit_s = 200'000;
  plan();
  join_all();
  round();
  job(2, 4).spec.nodes = 3;
  tell(2);
  now_ms += 190'000'000;
  ASSERT_TRUE(view.is_overdue(2, now_ms));
  EXPECT_EQ(plan(), "");
  now_ms += 7'000'000;
  EXPECT_EQ(plan(), "start a-2, start a-3");
}

TEST_F(PlannerTest, AJobWithARangeGetsAsManyOfItsQueuesHostsAsThereIsRoomFor) {
  pool("a", 2).hosts = "n[1-9]";
  queue("default").hosts = "n[5-9]";
  options(1, 1, [](JobOptions& asked) { asked.max_nodes = 5; }).spec.nodes = 2;
  EXPECT_EQ(plan(), "start n5, start n6");
}

TEST_F(PlannerTest, StartsNothingForAJobThatNeedsMoreThanTheShapeSays) {
  pool("a");
  options(1, 1, [](JobOptions& asked) { asked.min_cores = 4; });
  EXPECT_EQ(plan(), "");
}

TEST_F(PlannerTest, WaitsForANewHostWithAFaultInsteadOfStartingMore) {
  pool("a");
  job(1);
  plan();
  join_all();
  edit("a-1", [](Host& host, Instance&) {
    host.state = HostState::kDrained;
    host.attrs.fault = "no driver";
  });
  EXPECT_EQ(plan(), "");
  now_ms += 600'000;
  EXPECT_EQ(plan(), "stop_failed a-1");
}

TEST_F(PlannerTest, StopsAnIdleHostThatWaitsForItsTurnToReboot) {
  pool("a").min_hosts = 1;
  plan();
  join_all();
  pool("a").min_hosts = 0;
  edit("a-1", [](Host& host, Instance&) {
    host.state = HostState::kDrained;
    host.drained_by = "root";
    host.reboot = HostReboot{RebootPhase::kWaiting};
  });
  now_ms += 600'000;
  EXPECT_EQ(plan(), "stop a-1");
}

TEST_F(PlannerTest, KeepsItsMinimumAndItsSpares) {
  pool("a").min_hosts = 1;
  EXPECT_EQ(plan(), "start a-1");
  pool("a").spares = 1;
  EXPECT_EQ(plan(), "");
  array(1, 2, 4);
  EXPECT_EQ(plan(), "start a-2, start a-3");
  join_all();
  for (const JobId id : round()) end(id);
  now_ms += 599'999;
  EXPECT_EQ(plan(), "");
  ++now_ms;
  EXPECT_EQ(plan(), "stop a-1, stop a-2");
}

TEST_F(PlannerTest, ReplacesATooSmallHostOfItsMinimumOnlyWhileAJobWaits) {
  pool("a", 1).min_hosts = 1;
  EXPECT_EQ(plan(), "start a-1");
  edit("a-1", [](Host& host, Instance& /*instance*/) { host.attrs.cpus = 3; });
  join_all();
  now_ms += 600'000;
  EXPECT_EQ(plan(), "");
  job(1, 4);
  EXPECT_EQ(plan(), "stop_failed a-1");
}

TEST_F(PlannerTest, ReplacesANoticedHostWhileItsJobStillRuns) {
  pool("a");
  job(1, 4);
  plan();
  join_all();
  round();
  edit("a-1", [](Host& host, Instance& instance) {
    host.state = HostState::kDrained;
    instance.phase = InstancePhase::kDraining;
    instance.noticed = true;
  });
  EXPECT_EQ(plan(), "start a-2");
  EXPECT_EQ(plan(), "");
  end(1);
  EXPECT_EQ(plan(), "stop a-1");
}

TEST_F(PlannerTest, KeepsTheReplacementUntilTheJobOfARemovedHostHasLeft) {
  pool("a");
  job(1, 4);
  plan();
  join_all();
  round();
  edit("a-1", [](Host& host, Instance& instance) {
    host.state = HostState::kDrained;
    instance.phase = InstancePhase::kDraining;
    instance.noticed = true;
  });
  EXPECT_EQ(plan(), "start a-2");
  join_all();
  now_ms += 600'000;
  EXPECT_EQ(plan(), "");
  remove("a-1");
  EXPECT_EQ(plan(), "");
  end(1);
  EXPECT_EQ(plan(), "stop a-2");
}

TEST_F(PlannerTest, DrainsWhatIsAboveALoweredMaximum) {
  pool("a").min_hosts = 2;
  plan();
  join_all();
  job(1);
  tell(1);
  round();
  pool("a").min_hosts = pool("a").max_hosts = 0;
  EXPECT_EQ(plan(), "drain a-2, drain a-1");
  EXPECT_EQ(plan(), "stop a-2");
}

TEST_F(PlannerTest, StopsSilentAndFaultyHostsButKeepsOneThatAUserDrained) {
  pool("a").min_hosts = 3;
  plan();
  join_all();
  pool("a").min_hosts = 0;
  edit("a-1", [this](Host& host, Instance&) {
    host.state = HostState::kUnreachable;
    host.unreachable_ms = now_ms;
  });
  for (const char* const name : {"a-2", "a-3"})
    edit(name, [](Host& host, Instance&) { host.state = HostState::kDrained; });
  edit("a-3", [](Host& host, Instance&) { host.drained_by = "root"; });
  now_ms += 600'000;
  plan_options.connected_ms = now_ms - 1;
  EXPECT_EQ(plan(), "stop_failed a-2");
  now_ms += 600'000;
  EXPECT_EQ(plan(), "stop a-1");
}

TEST(PlannerTrialTest, StartsNothingMoreWhileTheChosenHostsBoot) {
  for (uint32_t seed = 0; seed < 900; ++seed) {
    std::mt19937 random(seed);
    PoolStory story;
    for (const char* const name : {"a", "b", "c"}) {
      Pool& pool = story.pool(name, 30, 1 + random() % 3);
      pool.cpus = 2 << random() % 3;
      pool.memory_mb = 1000 << random() % 3;
    }
    for (JobId id = 1; id <= 6; ++id) {
      JobSpec& spec = story.job(id, 1 << random() % 3).spec;
      spec.memory_mb = 500 << random() % 4;
      spec.nodes = random() % 4 == 0 ? 2 : 1;
      if (id < 6 && (seed < 300 || random() % 2 == 0)) continue;  // the next arrives with it
      story.plan();
      story.now_ms += 1000;
      ASSERT_EQ(story.plan(), "") << seed;
    }
  }
}

TEST(PlannerTrialTest, StartsNoHostForAJobThatHasStartedDuringThePlan) {
  PoolStory s;
  s.pool("a");
  s.plan();
  s.job(1, 4);
  s.tell();
  HostDemand demand = s.demand();
  ASSERT_EQ(demand.new_hosts.size(), 1U);
  s.host("h1", 4);
  ASSERT_EQ(s.round().size(), 1U);
  EXPECT_TRUE(plan_for_demand(&s.view, s.now_ms, {}, std::move(demand)).empty());
}

TEST(PlannerTrialTest, GivesTheHostOfAJobThatHasStartedToTheNextOne) {
  PoolStory s;
  s.pool("a", 1);
  s.plan();
  s.array(1, 100, 4);
  s.tell();
  HostDemand demand = s.demand();
  s.host("h1", 4);
  ASSERT_EQ(s.round().size(), 1U);
  const auto changes = plan_for_demand(&s.view, s.now_ms, {}, std::move(demand));
  ASSERT_EQ(changes.size(), 1U);
  EXPECT_EQ(changes[0].owner_job, 2U);
}

// Two views get the same events, and only one of them is planned on.
TEST(PlannerTrialTest, LeavesNoTraceInTheView) {
  for (uint32_t seed = 0; seed < 200; ++seed) {
    std::mt19937 random(seed);
    PoolStory planned, untouched;
    planned.pool("a", 1 + random() % 6);
    planned.pool("b", 1 + random() % 6).cpus = 8;
    planned.plan();
    untouched.pools = planned.pools;
    untouched.plan();
    JobId next = 1;
    for (Story* const story : {&planned, &untouched}) {
      story->queue("default").max_running = seed % 7;
      story->tell_queues();
      for (const char* const name : {"h1", "h2"}) story->host(name, 8);
    }
    for (int turn = 0; turn < 12; ++turn) {
      const uint32_t tasks = 1 + random() % 5, cpus = 1 + random() % 8, nodes = 1 + random() % 2;
      const bool singleton = random() % 4 == 0;
      for (Story* const story : {&planned, &untouched}) {
        Job& added = story->array(next, tasks, cpus);
        added.spec.nodes = nodes;
        if (singleton)
          added.spec.dependencies = std::vector<Dependency>{{DependencyKind::kSingleton}};
        story->tell(next);
      }
      next += tasks;
      find_demand(&planned.view, planned.now_ms, {});
      ASSERT_EQ(planned.view.records(), untouched.view.records()) << seed;
      ASSERT_EQ(planned.view.waiting(), untouched.view.waiting()) << seed;
      ASSERT_EQ(planned.view.hosts().hosts().size(), 2U) << seed;
      ASSERT_LE(planned.view.hosts().numbers(), 14U) << seed;
      const std::vector<JobId> started = planned.round();
      ASSERT_EQ(started, untouched.round()) << seed;
      for (const JobId id : started)
        if (random() % 3 != 0) {
          planned.end(id);
          untouched.end(id);
        }
    }
  }
}

}  // namespace
}  // namespace xce::sched
