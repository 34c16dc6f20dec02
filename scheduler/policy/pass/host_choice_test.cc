// The choice of hosts and victims by limits, prices, queues and guarantees.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "scheduler/policy/scenario_testutil.h"

namespace xce::sched {
namespace {

using HostChoiceTest = Scenario;

TEST_F(HostChoiceTest, TasksAvoidTheGpuTypeThatALimitDoesNotCover) {
  s.host("a1", 8, 1000, {{"gpu:h100", 4}});
  s.host("b1", 8, 1000, {{"gpu:l40", 4}});
  account("a", [](Association& a) { a.max_gres = {{"gpu:h100", 2}}; });
  for (const auto& [tasks, hosts] : {std::pair(4, "b1:4"), {6, "b1:4 a1:2"}, {7, ""}}) {
    const JobId id = submit({1, kHour, "default", "a"}, [tasks = tasks](JobOptions& o) {
      o.tasks = tasks;
      o.task_gres = {{"gpu", 1}};
    });
    settle();
    EXPECT_EQ(s.tasks_of(id), hosts);
    s.end(id);
  }
}

TEST_F(HostChoiceTest, AWideJobFindsTheFewHostsThatItsLimitCovers) {
  for (int i = 0; i < 100; ++i)
    s.host(absl::StrCat("n", 100 + i), 8, 1000, {{i < 92 ? "gpu:h100" : "gpu:l40", 1}});
  account("a", [](Association& a) { a.max_gres = {{"gpu:h100", 2}}; });
  Job& job = submit({1, kHour, "default", "a", {{"gpu", 1}}});
  job.spec.nodes = 10;
  settle();
  EXPECT_TRUE(runs(job.id));
}

TEST_F(HostChoiceTest, AJobCombinesGpuTypesThatHaveALimitEach) {
  for (int i = 0; i < 100; ++i)
    s.host(absl::StrCat("n", 100 + i), 8, 1000, {{i < 50 ? "gpu:a100" : "gpu:h100", 4}});
  for (const uint32_t most : {4U, 5U}) {
    account("a", [most](Association& a) { a.max_gres = {{"gpu:a100", 4}, {"gpu:h100", most}}; });
    Job& job = submit({1, kHour, "default", "a", {{"gpu", 4}}});
    job.spec.nodes = 2;
    settle();
    EXPECT_TRUE(runs(job.id));
    s.end(job.id);
  }
}

TEST_F(HostChoiceTest, AJobGetsTheCardsOfAHostThatItsLimitCovers) {
  s.host("n1", 8, 1000, {{"gpu:a100", 2}, {"gpu:t4", 2}});
  account("a", [](Association& a) { a.max_gres = {{"gpu:a100", 0}}; });
  const JobId id = run({1, kHour, "default", "a", {{"gpu", 1}}});
  EXPECT_EQ(s.jobs[id].allocs.at(0).gres.at(0).name, "gpu:t4");
}

TEST_F(HostChoiceTest, AJobKeepsTheRoomThatIsMadeOnTheCardsThatItsLimitCovers) {
  s.host("n1", 8, 1000, {{"gpu:a100", 1}, {"gpu:t4", 1}});
  account("a", [](Association& a) { a.max_gres = {{"gpu:a100", 0}}; });
  run({1, kDay, "low", "", {{"gpu:t4", 1}}});
  const JobId id = submit({1, kHour, "default", "a", {{"gpu", 1}}}).id;
  settle();
  EXPECT_EQ(s.view.claims().count(id), 1U);
  release_victims();
  EXPECT_TRUE(runs(id));
}

TEST_F(HostChoiceTest, AJobDoesNotPreemptForACardThatItsLimitDoesNotCover) {
  s.host("n1", 8, 1000, {{"gpu:a100", 1}, {"gpu:t4", 1}});
  account("a", [](Association& a) { a.max_gres = {{"gpu:t4", 0}}; });
  run({1, kDay, "default", "", {{"gpu:a100", 1}}});
  run({1, kDay, "low", "", {{"gpu:t4", 1}}});
  submit({1, kHour, "default", "a", {{"gpu", 1}}});
  settle();
  EXPECT_THAT(victims, testing::IsEmpty());
}

TEST_F(HostChoiceTest, AJobPreemptsElsewhereIfAMixedHostFreesOnlyAnUncoveredCard) {
  s.host("n1", 8, 1000, {{"gpu:a100", 1}, {"gpu:t4", 1}});
  s.host("n2", 8, 1000, {{"gpu:h100", 1}});
  account("a", [](Association& a) { a.max_gres = {{"gpu:t4", 0}}; });
  run({1, kDay, "default", "", {{"gpu:a100", 1}}});
  const JobId older = run({1, kDay, "low", "", {{"gpu:h100", 1}}});
  s.now_ms += 3'600'000;
  run({1, kDay, "low", "", {{"gpu:t4", 1}}});
  const JobId id = submit({1, kHour, "default", "a", {{"gpu", 1}}}).id;
  settle();
  ASSERT_THAT(victims, testing::ElementsAre(older));
  release_victims();
  EXPECT_TRUE(runs(id));
}

TEST_F(HostChoiceTest, AJobPreemptsTheCheapestVictimWhoseCardItsLimitCovers) {
  s.host("n1", 8, 1000, {{"gpu:a100", 1}, {"gpu:t4", 1}});
  account("a", [](Association& a) { a.max_gres = {{"gpu:t4", 0}}; });
  const JobId older = run({1, kDay, "low", "", {{"gpu:a100", 1}}});
  s.now_ms += 3'600'000;
  run({1, kDay, "low", "", {{"gpu:t4", 1}}});
  const JobId id = submit({1, kHour, "default", "a", {{"gpu", 1}}}).id;
  settle();
  ASSERT_THAT(victims, testing::ElementsAre(older));
  release_victims();
  EXPECT_TRUE(runs(id));
}

TEST_F(HostChoiceTest, AnOverdueJobKeepsItsLimitAlthoughOneGpuTypeIsForbidden) {
  s.host("a1", 8, 1000, {{"gpu:h100", 4}});
  s.host("b1", 8, 1000, {{"gpu:l40", 4}});
  account("a", [](Association& a) {
    a.quota.max_gpus = 4;
    a.max_gres = {{"gpu:h100", 0}};
  });
  OrderSettings order;
  order.overdue_after_s = 2;
  s.view.set_order(order);
  const JobId first = run({1, kHour, "default", "a", {{"gpu", 1}}});
  const JobId large = submit({1, kHour, "default", "a", {{"gpu", 4}}}).id;
  s.now_ms += 4000;
  submit({1, 9 * kHour, "default", "a", {{"gpu", 1}}});
  settle();
  s.end(first);
  settle();
  EXPECT_TRUE(runs(large));
}

TEST_F(HostChoiceTest, AJobTakesTheCheapestHostThatIsUp) {
  const auto set_price = [this](const std::string& name, uint64_t price_micros) {
    Pool pool;
    pool.name = name;
    pool.max_hosts = 1;
    pool.price_micros = price_micros;
    Policy policy;
    policy.kind = PolicyKind::kPool;
    policy.pool = std::move(pool);
    s.put(policy);
  };
  set_price("cloud", 30);
  s.host("cloud-1", 4);
  s.host("rented-1", 8);
  s.host("own", 16);
  set_price("rented", 1);
  EXPECT_EQ(s.host_of(run({1})), "own");
  run({15});
  EXPECT_EQ(s.host_of(run({1})), "rented-1");
  set_price("rented", 31);
  EXPECT_EQ(s.host_of(run({1})), "cloud-1");
}

TEST_F(HostChoiceTest, JobsLeaveAGuaranteedGpuTypeFreeIfTheyCan) {
  s.host("n1", 8, 1000, {{"gpu:h100", 4}});
  s.host("n2", 8, 1000, {{"gpu:l40", 4}});
  account("a", [](Association& a) { a.guaranteed_gres = {{"gpu:h100", 4}}; });
  account("b", [](Association& b) { b.guaranteed_gpus = 4; });
  EXPECT_EQ(s.host_of(run({1})), "n2");
  EXPECT_EQ(s.host_of(run({1, kDay, "default", "b", {{"gpu", 4}}})), "n2");
  run({1, kHour, "default", "a", {{"gpu:h100", 1}}});
}

TEST_F(HostChoiceTest, TasksUseAllFreeRoomBeforeVictims) {
  for (int i = 0; i < 4; ++i) {
    s.host(absl::StrCat("n", i), 18);
    for (int j = 0; j < 9; ++j) run({1, kDay, "low"}, absl::StrCat("n", i));
  }
  const JobId id = submit({1}, [](JobOptions& o) { o.tasks = 37; });
  release_victims();
  EXPECT_TRUE(runs(id));
  EXPECT_EQ(victims.size(), 1U);
}

TEST_F(HostChoiceTest, TheLowestQueueGivesWayWhicheverHostItHas) {
  s.host("n1", 4);
  s.host("n2", 4);
  s.queue("mid").priority = -5;
  s.queue("mid").preemptible = true;
  s.tell_queues();
  const JobId lowest = run({4, kDay, "low"});
  s.now_ms += 3'600'000;
  run({4, kDay, "mid"});
  submit({4});
  release_victims();
  EXPECT_THAT(victims, testing::ElementsAre(lowest));
}

TEST_F(HostChoiceTest, GuaranteedJobsPreemptOnTheSameHost) {
  for (const char* const name : {"n1", "n2"}) s.host(name, 8, 1000, {{"gpu", 4}});
  for (const char* const name : {"a", "b"})
    account(name, [](Association& a) { a.guaranteed_gpus = 4; });
  s.account("guest");
  for (int i = 0; i < 8; ++i) {
    run({1, kDay, "default", "guest", {{"gpu", 1}}}, absl::StrCat("n", i % 2 + 1));
    s.now_ms += 1000;
  }
  submit_array({1, kDay, "default", "a", {{"gpu", 1}}}, 2);
  release_victims();
  const JobId large = submit({1, kHour, "default", "b", {{"gpu", 4}}}).id;
  release_victims();
  EXPECT_TRUE(runs(large));
}

TEST_F(HostChoiceTest, ATeamGetsItsPartOfTheDepartmentsGuaranteeBesideIdleGpus) {
  s.host("n1", 16, 1000, {{"gpu", 8}});
  account("dept", [](Association& dept) { dept.guaranteed_gpus = 6; });
  for (const char* const name : {"a", "b"}) {
    account(name, [](Association& team) {
      team.parent = "dept";
      team.guaranteed_gpus = 3;
    });
  }
  for (int i = 0; i < 6; ++i) run({1, kDay, "default", "a", {{"gpu", 1}}});
  const JobId id = submit({1, kHour, "default", "b", {{"gpu", 3}}}).id;
  release_victims();
  EXPECT_TRUE(runs(id));
  EXPECT_EQ(victims.size(), 1U);
}

// The account's limit does not cover the four idle GPUs, and other jobs use the other host.
class BusyCoveredHostTest : public Scenario {
 protected:
  BusyCoveredHostTest() {
    s.host("a1", 8, 1000, {{"gpu:h100", 4}});
    s.host("b1", 8, 1000, {{"gpu:l40", 4}});
    account("a", [](Association& a) { a.max_gres = {{"gpu:h100", 1}}; });
  }
  JobId submit_tasks() {
    return submit({1, kHour, "default", "a"}, [](JobOptions& o) {
      o.tasks = 4;
      o.task_gres = {{"gpu", 1}};
    });
  }
};

TEST_F(BusyCoveredHostTest, TheJobIsPromisedTheHostThatItsLimitCovers) {
  const JobId before = run({1, kHour, "default", "", {{"gpu:l40", 2}}});
  const JobId id = submit_tasks();
  submit({1, kDay, "default", "", {{"gpu:l40", 2}}});
  settle();
  s.end(before);
  settle();
  EXPECT_TRUE(runs(id));
}

TEST_F(BusyCoveredHostTest, TheJobPreemptsOnTheHostThatItsLimitCovers) {
  for (int i = 0; i < 4; ++i) run({1, kDay, "low", "", {{"gpu:l40", 1}}});
  const JobId id = submit_tasks();
  release_victims();
  EXPECT_TRUE(runs(id));
  EXPECT_EQ(victims.size(), 3U);
}

}  // namespace
}  // namespace xce::sched
