// Decisions change the order of the waiting jobs in the same way, wherever rounds pause.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "scheduler/policy/order/order.h"
#include "scheduler/policy/scenario_testutil.h"

namespace xce::sched {
namespace {

struct Features {
  const char* name = "";
  uint32_t fair_share_weight = 0;
  bool accounts = false, guarantees = false, preempting_qos = false;
};

// 270 users with 400 overdue jobs, and room for about a quarter of them.
class CrowdedSite {
 public:
  explicit CrowdedSite(const Features& features) : features_(features) {
    s_.view.set_fair_share(3'600'000);
    OrderSettings order;
    order.weights.fair_share = features.fair_share_weight;
    order.weights.size = features.fair_share_weight == 0 ? 0 : 20'000;
    order.overdue_after_s = 1;
    s_.view.set_order(order);
    s_.host("h1", 240);
    s_.queue("default");
    if (features.accounts) add_accounts();
    if (features.preempting_qos) add_qos();
    add_usage();
    for (JobId id = 1; id <= 400; ++id) add_job(id);
    s_.tell();
    s_.now_ms += 2000;
  }

  // Compares each start of one pass with an order that is computed from nothing. Returns their number.
  size_t check_starts() {
    PassOptions options;
    options.backfill = Backfill::kNone;
    options.max_dispatches = 1;
    Pass pass(&s_.view, s_.now_ms, options);
    for (size_t starts = 0;; ++starts) {
      const auto& charges = pass.state()->walk.ranking().charges();
      const JobId first = first_in_line(s_.view, s_.now_ms, 1, charges).at(0).id;
      const Plan step = pass.step();
      if (step.dispatches.empty() || step.tries != 1) return starts;
      EXPECT_EQ(step.dispatches[0].job, first) << "start " << starts;
    }
  }

 private:
  static constexpr uint32_t kUsers = 270, kAccounts = 6;

  uint32_t below(uint32_t end) { return random_() % end; }
  std::string account_of(uint32_t user) const {
    return features_.accounts ? absl::StrCat("account", user % kAccounts) : "";
  }

  void add_accounts() {
    for (uint32_t i = 0; i < kAccounts; ++i) {
      Policy policy;
      policy.association.account = account_of(i);
      policy.association.shares = 1 + i % 3;
      policy.association.guaranteed_cpus = features_.guarantees ? 10 + i : 0;
      s_.put(policy);
    }
  }
  void add_qos() {
    Policy policy;
    policy.kind = PolicyKind::kQos;
    policy.qos.name = "low";
    s_.put(policy);
    policy.qos.name = "high";
    policy.qos.preempts = {"low"};
    s_.put(policy);
  }
  void add_usage() {
    LedgerPage page;
    page.now_ms = s_.now_ms;
    for (uint32_t user = 0; user < kUsers; ++user) {
      page.rows.push_back(
          {account_of(user), absl::StrCat("user", user), "default", {{"billing", below(30)}}});
    }
    s_.view.usage().put_ledger(page);
  }
  void add_job(JobId id) {
    const uint32_t user = id <= kUsers ? id - 1 : below(kUsers / 10);
    Job& job = s_.job(id, 1 + below(4));
    job.spec.user = absl::StrCat("user", user);
    job.spec.account = account_of(user);
    if (!features_.preempting_qos) return;
    const char* const qos = below(20) == 0 ? "high" : below(2) == 0 ? "low" : "";
    s_.options(id, 0, [qos](JobOptions& options) { options.qos = qos; });
  }

  const Features features_;
  std::mt19937 random_{1};
  Story s_;
};

class CrowdedSiteTest : public testing::TestWithParam<Features> {};

TEST_P(CrowdedSiteTest, TheOrderFollowsEachStartOfAPass) {
  EXPECT_GT(CrowdedSite(GetParam()).check_starts(), 50U);
}

INSTANTIATE_TEST_SUITE_P(Orders, CrowdedSiteTest,
                         testing::Values(Features{"Weights", 1000},
                                         Features{"WeightsAndAccounts", 1000, true},
                                         Features{"Guarantees", 0, true, true},
                                         Features{"PreemptingQos", 1000, false, false, true},
                                         Features{"Everything", 1000, true, true, true}),
                         [](const auto& test) { return test.param.name; });

using BlockerTest = Scenario;

TEST_F(BlockerTest, AnOverdueJobKeepsAGuaranteeBehindABacklogThatFitsNoHost) {
  OrderSettings order;
  order.overdue_after_s = 1;
  s.view.set_order(order);
  for (int i = 0; i < 1000; ++i) s.host(absl::StrCat("other", i), 1);
  s.host_state("large", 8, HostState::kDrained);
  s.host("medium", 4);
  s.host("small", 1);
  s.queue("default").hosts = "large,medium,small";
  s.tell_queues();
  account("a", [](Association& a) { a.guaranteed_cpus = 7; });
  run({4, kDay, "default", "a"});
  for (uint32_t i = 0; i < 120; ++i) submit({5, kHour + i, "default", "a"});
  submit({4, kHour, "default", "a"});
  const JobId earlier = submit({1}).id;
  submit({1, kHour, "default", "a"});
  s.now_ms += 2000;
  settle();
  EXPECT_TRUE(runs(earlier));
  EXPECT_THAT(victims, testing::IsEmpty());
}

using FreedGuaranteeTest = Scenario;

TEST_F(FreedGuaranteeTest, AJobThatGainsAClaimByAPreemptionGoesBeforeLaterJobs) {
  limits.backfill = Backfill::kEasy;
  s.host("h1", 4);
  s.host("h2", 2);
  s.host("h3", 2);
  s.queue("high").priority = 10;
  s.queue("top").priority = 20;
  s.tell_queues();
  account("b", [](Association& a) { a.guaranteed_cpus = 2; });
  run({4, kDay, "low", "b"}, "h1");
  run({2, kDay, "low"}, "h2");
  run({2, kDay}, "h3");
  submit({2, kHour, "top"}).spec.nodes = 3;  // its promise takes all hosts
  submit({4, kHour, "high"});
  const JobId later = submit({2, kHour, "high"}).id;
  const JobId guaranteed = submit({2, kHour, "low", "b"}).id;
  settle();
  EXPECT_EQ(s.view.claims().count(later), 0U);
  release_victims();
  EXPECT_TRUE(runs(guaranteed));
}

class ManyExpeditedTest : public Scenario {
 protected:
  JobId submit_expedited(uint32_t cpus) {
    Job& job = submit({cpus});
    job.attempt = 1;
    Recovery recovery;
    recovery.expedite = true;
    job.spec.recovery = std::move(recovery);
    AttemptLog log;
    log.kept_hosts = "h1";
    Attempt& last = log.earlier.emplace_back();
    last.stop = StopCause::kHostLost;
    last.host_count = 1;
    last.end_ms = s.now_ms;
    job.attempts = std::move(log);
    return job.id;
  }
};

TEST_F(ManyExpeditedTest, AllRestartBeforeAnOlderJob) {
  s.host("h1", 70);
  const JobId older = submit({1}).id;
  for (int i = 0; i < 70; ++i) submit_expedited(1);
  settle();
  EXPECT_EQ(s.running(), 70U);
  EXPECT_FALSE(runs(older));
}

TEST_F(ManyExpeditedTest, OneRestartsFirstAlthoughManyBeforeItMustWait) {
  s.host("h1", 1);
  submit({1});
  for (int i = 0; i < 70; ++i) submit_expedited(2);
  const JobId last = submit_expedited(1);
  settle();
  EXPECT_TRUE(runs(last));
}

}  // namespace
}  // namespace xce::sched
