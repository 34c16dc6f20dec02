// Bounds on the work of a round delay preemptions, but do not prevent them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "scheduler/policy/explain/why.h"
#include "scheduler/policy/scenario_testutil.h"

namespace xce::sched {
namespace {

using SearchTurnsTest = Scenario;

TEST_F(SearchTurnsTest, TasksThatWaitForAMinimumRunTimeDoNotStopOtherPreemptions) {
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

TEST_F(SearchTurnsTest, AnArrayPreemptsOnAllItsHostsAtOnce) {
  limits.max_offers = 100;
  for (int i = 0; i < 3; ++i) {
    s.host(absl::StrCat("n", i), 96);
    run({96, kDay, "low"});
  }
  submit_array({1}, 288);
  settle();
  EXPECT_EQ(victims.size(), 3U);
}

TEST_F(SearchTurnsTest, ABacklogOfFutileSearchesOnlyDelaysAPreemption) {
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

TEST_F(SearchTurnsTest, AnEstimateCountsOnASearchOfALaterRound) {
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
