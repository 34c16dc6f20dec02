#include "scheduler/policy/claims/claim_table.h"

#include "scheduler/policy/claims/limit_use.h"
#include "scheduler/policy/scenario_testutil.h"

namespace xce::sched {
namespace {

// A job of the account runs for an hour on half of the host. The large job claims it from then on.
class ClaimTableTest : public Scenario {
 protected:
  ClaimTableTest() {
    s.host("h1", 4);
    account("a", [](Association& a) { a.quota.max_cpus = 4; });
    run({2, kHour, "default", "a"});
    const JobId large_id = submit({4, kHour, "default", "a"}).id;
    const JobId small_id = submit({1, kHour, "default", "a"}).id;
    s.tell();
    large = {large_id, &s.view.find(large_id)->key, /*turn=*/1};
    small = {small_id, &s.view.find(small_id)->key, /*turn=*/2};
  }

  const HostSlot& host() const { return s.view.hosts().hosts().at("h1"); }

  void add(Claim::Kind kind) {
    const Proposal way{{{{&host()}}}, {}, due_ms, due_ms};
    Claim claim = make_claim(s.view, kind, large, way);
    claim.holders = limited_holders(s.view, *large.key);
    claim.use = std::make_shared<const JobUse>(use_on(s.view, *large.key, way.hosts.hosts));
    claims.add(std::move(claim), *large.key, way);
  }

  JobId blocker_until(int64_t ends_ms) const {
    return claims.blocker_on(host(), small.key->need, {small, s.now_ms, ends_ms, true, {}});
  }

  const int64_t due_ms = s.now_ms + int64_t{kHour} * 1000;
  ClaimTable claims{s.view, s.now_ms};
  Candidate large, small;
};

TEST_F(ClaimTableTest, AClaimBindsOnlyLaterJobsThatOutlastIt) {
  add(Claim::kPromise);
  EXPECT_EQ(blocker_until(due_ms), 0U);
  EXPECT_EQ(blocker_until(due_ms + 1), large.id);
  small.turn = kBeforeAll;
  EXPECT_EQ(blocker_until(due_ms + 1), 0U);
}

TEST_F(ClaimTableTest, ALimitIsAResourceOverTime) {
  add(Claim::kPromise);
  size_t work = 0;
  LimitUse limits(s.view, claims, &work);
  EXPECT_FALSE(limits.refusal_of(small, {}, s.now_ms, due_ms));
  const Refusal refusal = limits.refusal_of(small, {}, s.now_ms, due_ms + 1);
  EXPECT_EQ(refusal.job, large.id);
  EXPECT_FALSE(limits.refusal_of(small, {}, refusal.time_ms, 0));
}

TEST_F(ClaimTableTest, ARemovedClaimLeavesEveryIndex) {
  add(Claim::kPreemption);
  claims.remove(large.id, [](const Claim& /*claim*/) { return true; });
  EXPECT_FALSE(claims.has(large.id));
  EXPECT_FALSE(claims.has_limits());
  EXPECT_TRUE(claims.on(host()).empty());
  EXPECT_TRUE(claims.of_kind(Claim::kPreemption).empty());
}

TEST_F(ClaimTableTest, AJobCannotPreemptTwice) {
  add(Claim::kPreemption);
  EXPECT_DEATH(add(Claim::kPreemption), "is_complete");
}

}  // namespace
}  // namespace xce::sched
