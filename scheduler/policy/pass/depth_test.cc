// The depth of a pass, and what its steps may change.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "scheduler/policy/scenario_testutil.h"

namespace xce::sched {
namespace {

class DepthTest : public Scenario {
 protected:
  // Each is a class of its own, which no host can run.
  void submit_backlog() {
    for (uint32_t i = 0; i < 20; ++i) submit({++backlog_cpus});
  }

  uint32_t backlog_cpus = 1000;
};

TEST_F(DepthTest, AJobBehindItsUsersBacklogStartsBeforeALaterJobOfAnotherUser) {
  s.host("h1", 4);
  submit_backlog();
  const JobId own = submit({4}).id;
  submit({4}).spec.user = "bob";
  settle();
  EXPECT_TRUE(runs(own));
}

TEST_F(DepthTest, TasksThatWaitForAMinimumRunTimeDoNotStopOtherPreemptions) {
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

TEST_F(DepthTest, AnArrayPreemptsOnAllItsHostsAtOnce) {
  for (int i = 0; i < 3; ++i) {
    s.host(absl::StrCat("n", i), 96);
    run({96, kDay, "low"});
  }
  submit_array({1}, 288);
  settle();
  EXPECT_EQ(victims.size(), 3U);
}

TEST_F(DepthTest, AJobPreemptsBehindABacklogOfFutileSearches) {
  account("a", [](Association& a) { a.budgets = {{"gres/gpu", 1'000'000}}; });
  for (int i = 0; i < 6; ++i) {
    s.host(absl::StrCat("n", i), 4, 1000, {{"gpu", 1}});
    run({1, 10 * kHour, "default", "a", {{"gpu", 1}}});
    run({3, kDay, "low"});
  }
  for (uint32_t i = 0; i < 90; ++i) submit({1, kHour + i, "default", "a", {{"gpu", 1}}});
  settle();
  const JobId id = submit({2, 10 * kMinute}).id;
  release_victims();
  EXPECT_TRUE(runs(id));
  EXPECT_EQ(victims.size(), 1U);
}

TEST_F(DepthTest, APassEndsAtItsDepth) {
  s.host("h1", 4);
  submit_backlog();
  const JobId id = submit({4}).id;
  limits.depth = 20;
  settle();
  EXPECT_FALSE(runs(id));
  limits.depth = 21;
  settle();
  EXPECT_TRUE(runs(id));
}

TEST_F(DepthTest, UsersTakeTurnsAlthoughEachStepStartsOneJob) {
  limits.max_dispatches = 1;
  s.view.set_fair_share(int64_t{kDay} * 1000);
  s.host("h1", 2);
  const JobId anns = submit({1}).id;
  submit({1});
  Job& bobs = submit({1});
  bobs.spec.user = "bob";
  s.tell();
  EXPECT_THAT(s.round(limits), testing::ElementsAre(anns, bobs.id));
}

TEST_F(DepthTest, AStoppedPassTakesBackTheVictimsThatItHasHeld) {
  limits.max_evictors = 1;
  s.host("h1", 4);
  s.queue("other");
  s.tell_queues();
  run({4, kDay, "low"});
  submit({4}, [](JobOptions& options) { options.queues = {"default", "other"}; });
  s.tell();
  Pass pass(&s.view, s.now_ms, limits);
  EXPECT_FALSE(pass.step().has_decisions());
  EXPECT_EQ(s.view.jobs().leaving(), 1U);
  pass.stop();
  EXPECT_EQ(s.view.jobs().leaving(), 0U);
  EXPECT_TRUE(s.view.claims().empty());
}

TEST_F(DepthTest, FindingReasonsDecidesNothing) {
  s.host("h1", 4);
  s.host("h2", 1);
  run({4, kDay, "low"});
  submit({4});
  submit({1});
  s.tell();
  EXPECT_EQ(find_refusals(&s.view, s.now_ms, limits, 10).classes.size(), 1U);
  EXPECT_EQ(s.view.waiting(), 2U);
  EXPECT_EQ(s.view.jobs().leaving(), 0U);
  EXPECT_TRUE(s.view.claims().empty());
}

}  // namespace
}  // namespace xce::sched
