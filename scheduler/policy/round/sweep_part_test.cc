// Bounds on the work of a round delay decisions, but do not change them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "scheduler/policy/explain/why.h"
#include "scheduler/policy/scenario_testutil.h"

namespace xce::sched {
namespace {

class SweepTest : public Scenario {
 protected:
  void set_bounds_to_two() {
    limits.max_tries = limits.max_looks = limits.max_promise_looks = limits.max_offers = 2;
    limits.max_dispatches = limits.max_evictors = 2;
  }
  // Each is a class of its own, which no host can run.
  void submit_backlog() {
    for (uint32_t i = 0; i < 20; ++i) submit({++backlog_cpus});
  }
  bool has_passed(JobId id) { return s.view.sweep().has_passed({id, s.view.find(id)->key.queue}); }

  uint32_t backlog_cpus = 1000;
};

TEST_F(SweepTest, AJobBehindItsUsersBacklogStartsBeforeALaterJobOfAnotherUser) {
  set_bounds_to_two();
  s.host("h1", 4);
  submit_backlog();
  const JobId own = submit({4}).id;
  submit({4}).spec.user = "bob";
  settle();
  EXPECT_TRUE(runs(own));
}

TEST_F(SweepTest, EachQueueGetsItsPromiseWhateverTheBounds) {
  set_bounds_to_two();
  for (const char* const name : {"a", "b", "c", "d"}) {
    s.host(name, 4);
    s.queue(name).hosts = name;
    s.tell_queues();
    run({2, kHour, name});
  }
  for (const char* const name : {"a", "b", "c", "d"}) submit({4, kHour, name});
  const JobId too_long = submit({2, kDay, "d"}).id, brief = submit({2, kMinute, "c"}).id;
  settle();
  EXPECT_FALSE(runs(too_long));
  EXPECT_TRUE(runs(brief));
}

TEST_F(SweepTest, RoomThatIsFreedDuringASweepGoesToAJobThatItHasPassed) {
  set_bounds_to_two();
  s.host("h1", 4, 1000);
  s.host("h2", 4, 1000);
  run({4}, "h2");
  run({1, kDay});
  Job& first = submit({1, kDay});
  first.spec.memory_mb = 1000;
  settle();
  submit({4});  // it has the promise, on h2
  submit_backlog();
  Job& passed = submit({2});
  submit_backlog();
  Job& last = submit({3});
  passed.spec.memory_mb = last.spec.memory_mb = 1000;
  s.tell();
  for (int i = 0; i < 50 && !has_passed(passed.id); ++i) s.round(limits);
  ASSERT_TRUE(has_passed(passed.id));
  ASSERT_FALSE(has_passed(last.id));
  s.end(first.id);
  for (int i = 0; i < 200; ++i) s.round(limits);
  EXPECT_TRUE(runs(passed.id));
}

TEST_F(SweepTest, ALimitThatIsFreedDuringASweepGoesToAJobThatItHasPassed) {
  set_bounds_to_two();
  s.host("h1", 64);
  account("a", [](Association& a) { a.quota.max_cpus = 4; });
  const JobId first = run({4, kHour, "default", "a"});
  submit_backlog();
  const JobId passed = submit({4, kHour, "default", "a"}).id;
  submit_backlog();
  submit({3, kHour, "default", "a"});
  s.tell();
  for (int i = 0; i < 50 && !has_passed(passed); ++i) s.round(limits);
  ASSERT_TRUE(has_passed(passed));
  s.end(first);
  settle();
  EXPECT_TRUE(runs(passed));
}

TEST_F(SweepTest, AJobThatShrinksDuringASweepGetsAnotherTurn) {
  set_bounds_to_two();
  s.host("h1", 4);
  submit_backlog();
  Job& passed = submit({8});
  submit_backlog();
  submit({3});
  s.tell();
  for (int i = 0; i < 50 && !has_passed(passed.id); ++i) s.round(limits);
  ASSERT_TRUE(has_passed(passed.id));
  passed.spec.cpus = 4;
  ++passed.version;
  s.tell(passed.id);
  for (int i = 0; i < 200; ++i) s.round(limits);
  EXPECT_TRUE(runs(passed.id));
}

TEST_F(SweepTest, UsersTakeTurnsAlthoughEachRoundStartsOneJob) {
  limits.max_dispatches = 1;
  s.view.set_fair_share(int64_t{kDay} * 1000);
  s.host("h1", 4);
  const JobId anns = submit({1}).id;
  submit({1});
  const JobId bobs = submit({1}).id;
  s.jobs.at(bobs).spec.user = "bob";
  s.tell();
  EXPECT_THAT(s.round(limits), testing::ElementsAre(anns));
  s.host("h1", 4);  // any change makes the sweep outdated
  EXPECT_THAT(s.round(limits), testing::ElementsAre(bobs));
}

TEST_F(SweepTest, ASweepEndsAlthoughTheClusterChangesBeforeEachRound) {
  set_bounds_to_two();
  s.host("h1", 4);
  submit_backlog();
  const JobId id = submit({4}).id;
  s.tell();
  for (int i = 0; i < 50 && !runs(id); ++i) {
    s.host("h1", 4);
    s.round(limits);
  }
  EXPECT_TRUE(runs(id));
}

TEST_F(SweepTest, TasksThatWaitForAMinimumRunTimeDoNotStopOtherPreemptions) {
  s.host("a1", 128);
  s.host("b1", 4);
  s.queue("slow").priority = -10;
  s.queue("slow").preemptible = true;
  s.queue("slow").min_run_s = kHour;
  s.queue("a").hosts = "a1";
  s.queue("b").hosts = "b1";
  s.tell_queues();
  run({128, kDay, "slow"});
  const JobId scavenger = run({4, kDay, "low"});
  submit_array({1, kHour, "a"}, 100);
  submit({4, kHour, "b"});
  settle();
  EXPECT_THAT(victims, testing::ElementsAre(scavenger));
}

TEST_F(SweepTest, AnArrayPreemptsOnAllItsHostsAtOnce) {
  limits.max_offers = 100;
  for (int i = 0; i < 3; ++i) {
    s.host(absl::StrCat("n", i), 96);
    run({96, kDay, "low"});
  }
  submit_array({1}, 288);
  settle();
  EXPECT_EQ(victims.size(), 3U);
}

TEST_F(SweepTest, ABacklogOfFutileSearchesOnlyDelaysAPreemption) {
  limits.max_offers = 60;
  account("a", [](Association& a) { a.budgets = {{"gres/gpu", 1'000'000}}; });
  for (int i = 0; i < 6; ++i) {
    s.host(absl::StrCat("n", i), 4, 1000, {{"gpu", 1}});
    run({1, 10 * kHour, "default", "a", {{"gpu", 1}}});
    run({3, kDay, "low"});
  }
  for (uint32_t i = 0; i < 90; ++i) submit({1, kHour + i, "default", "a", {{"gpu", 1}}});
  settle();
  EXPECT_LT(run_round(&s.view, s.now_ms, limits).tries, 20U);
  const JobId id = submit({2, 10 * kMinute}).id;
  release_victims();
  EXPECT_TRUE(runs(id));
  EXPECT_EQ(victims.size(), 1U);
}

TEST_F(SweepTest, AnEstimateCountsOnASearchOfALaterRound) {
  account("a", [](Association& a) { a.budgets = {{"gres/gpu", 1'000'000}}; });
  s.host("n1", 4, 1000, {{"gpu", 1}});
  run({1, 10 * kHour, "default", "a", {{"gpu", 1}}});
  run({3, kDay, "low"});
  for (uint32_t i = 0; i < 20; ++i) submit({1, kHour + i, "default", "a", {{"gpu", 1}}});
  const JobId id = submit({2, 10 * kMinute}).id;
  limits.preempt = false;
  settle();
  EstimateLimits bounds;
  bounds.round.max_offers = 2;
  Forecast forecast(gather_outlook(s.view, s.now_ms, bounds), bounds);
  const auto start = explain_job(&forecast, id).start;
  EXPECT_LT(start ? start->start_ms : kNever, s.now_ms + 60'000);
}

}  // namespace
}  // namespace xce::sched
