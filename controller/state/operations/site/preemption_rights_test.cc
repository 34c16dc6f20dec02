// Preemption by QOS and for guarantees, minimum run times, and the settings for them.
#include <string>
#include <utility>
#include <vector>

#include "controller/state/testing/attempts_testutil.h"

namespace xce::state {
namespace {

Policy qos_that_preempts(const std::string& name, std::vector<std::string> others = {},
                         uint32_t min_run_s = 0) {
  Policy policy;
  policy.kind = PolicyKind::kQos;
  policy.qos.name = name;
  policy.qos.for_everyone = true;
  policy.qos.preempts = std::move(others);
  policy.qos.min_run_s = min_run_s;
  return policy;
}

Policy account_with_gpus(const std::string& name, const std::string& parent, uint32_t gpus) {
  Policy policy;
  policy.association.account = name;
  policy.association.parent = parent;
  policy.association.guaranteed_gpus = gpus;
  return policy;
}

class PreemptionRights : public testing::Test {
 protected:
  // The code of the refusal, or "".
  std::string put(const Policy& policy) {
    return std::string(
        c.run(root(), PolicyControl{false, policy, true, false, true}).message.code());
  }
  static JobSpec job_of(const std::string& qos, const std::string& account = "") {
    JobSpec spec = Cluster::with([&qos](JobOptions& options) { options.qos = qos; });
    spec.account = account;
    return spec;
  }
  JobId waiting(const JobSpec& spec) { return c.run(alice(), spec).job; }
  bool evicts(JobId victim, JobId for_job) {
    const Eviction eviction{victim, c.job(victim).attempt, "preempted", for_job};
    c.run(a_daemon(Role::kScheduler, "s"), Dispatches{c.state.scheduler().epoch, {}, {eviction}});
    return c.job(victim).desired == Desired::kKill;
  }
  const Policy& stored(const std::string& key) const { return c.state.policies().at(key); }

  AttemptCluster c;
};

TEST_F(PreemptionRights, AQosPreemptsOnlyThoseThatItLists) {
  ASSERT_EQ(put(qos_that_preempts("low")), "");
  ASSERT_EQ(put(qos_that_preempts("other")), "");
  ASSERT_EQ(put(qos_that_preempts("high", {"low"})), "");
  const JobId low = c.start(job_of("low")), other = c.start(job_of("other"));
  const JobId high = waiting(job_of("high")), gone = waiting(job_of("high"));
  c.order(alice(), JobAction::kKill, gone);
  EXPECT_FALSE(evicts(other, high));
  EXPECT_FALSE(evicts(low, 0));
  EXPECT_FALSE(evicts(low, gone));
  EXPECT_FALSE(evicts(low, waiting(job_of("other"))));
  EXPECT_TRUE(evicts(low, high));
}

TEST_F(PreemptionRights, AGuaranteePreemptsOnlyJobsOutsideItsAccount) {
  for (const Policy& account :
       {account_with_gpus("lab", "", 4), account_with_gpus("a", "lab", 0),
        account_with_gpus("b", "lab", 0), account_with_gpus("guest", "", 0)}) {
    ASSERT_EQ(put(account), "");
    c.put_account(account.association.account, "alice");
  }
  const JobId sibling = c.start(job_of("", "b")), guest = c.start(job_of("", "guest"));
  const JobId owner = waiting(job_of("", "a"));
  EXPECT_FALSE(evicts(sibling, owner));
  EXPECT_FALSE(evicts(sibling, waiting(job_of("", "guest"))));
  EXPECT_TRUE(evicts(guest, owner));
}

TEST_F(PreemptionRights, TheLargerMinimumRunTimeProtectsAJob) {
  Queue queue;
  queue.preemptible = true;
  queue.min_run_s = 100;
  c.change_queue(bit_of(QueueChange::preemptible) | bit_of(QueueChange::min_run_s), queue);
  ASSERT_EQ(put(qos_that_preempts("brief", {}, 50)), "");
  ASSERT_EQ(put(qos_that_preempts("lasting", {}, 200)), "");
  const JobId brief = c.start(job_of("brief")), lasting = c.start(job_of("lasting"));
  c.pass(89'000);
  EXPECT_FALSE(evicts(brief, 0));
  c.pass(1000);
  EXPECT_TRUE(evicts(brief, 0));
  EXPECT_FALSE(evicts(lasting, 0));
  c.pass(100'000);
  EXPECT_TRUE(evicts(lasting, 0));
}

TEST_F(PreemptionRights, QosListsNameExistingQosAndHaveNoCycles) {
  EXPECT_EQ(put(qos_that_preempts("a", {"b"})), "qos_not_found");
  EXPECT_EQ(put(qos_that_preempts("a", {"a"})), "qos_preemption_cycle");
  EXPECT_EQ(put(qos_that_preempts("a", {}, UINT32_MAX)), "min_run_time_too_long");
  ASSERT_EQ(put(qos_that_preempts("a")), "");
  ASSERT_EQ(put(qos_that_preempts("b", {"a"})), "");
  ASSERT_EQ(put(qos_that_preempts("c", {"b"})), "");
  EXPECT_EQ(put(qos_that_preempts("a", {"c"})), "qos_preemption_cycle");
  ConfigChange change;
  change.remove.qos = {qos_that_preempts("b").qos};
  EXPECT_EQ(c.run(root(), change).message.code(), "record_in_use");
  EXPECT_EQ(c.run(root(), PolicyControl{true, qos_that_preempts("b")}).message, "");
  EXPECT_TRUE(stored("qos c").qos.preempts.empty());
}

TEST_F(PreemptionRights, SubAccountsShareTheGuaranteeAboveThem) {
  ASSERT_EQ(put(account_with_gpus("lab", "", 8)), "");
  ASSERT_EQ(put(account_with_gpus("group", "lab", 0)), "");
  ASSERT_EQ(put(account_with_gpus("a", "group", 5)), "");
  EXPECT_EQ(put(account_with_gpus("b", "lab", 4)), "guarantees_over_parent");
  EXPECT_EQ(put(account_with_gpus("lab", "", 4)), "guarantees_over_parent");
  ASSERT_EQ(put(account_with_gpus("small", "", 1)), "");
  EXPECT_EQ(put(account_with_gpus("group", "small", 0)), "guarantees_over_parent");
  EXPECT_EQ(put(account_with_gpus("b", "lab", 3)), "");
  ConfigChange change;
  change.put.associations = {account_with_gpus("lab", "", 7).association};
  EXPECT_EQ(c.run(root(), change).message.code(), "guarantees_over_parent");
  change.put.associations.push_back(account_with_gpus("b", "lab", 2).association);
  EXPECT_EQ(c.run(root(), change).message, "");
  Policy member = account_with_gpus("lab", "", 1);
  member.association.user = "alice";
  EXPECT_EQ(put(member), "guarantee_set_on_user");
}

TEST_F(PreemptionRights, AClientOfRelease04KeepsTheSettings) {
  ASSERT_EQ(put(qos_that_preempts("low")), "");
  ASSERT_EQ(put(qos_that_preempts("high", {"low"}, 60)), "");
  ASSERT_EQ(put(account_with_gpus("lab", "", 8)), "");
  c.run(root(), PolicyControl{false, qos_that_preempts("high"), true});
  c.put_account("lab");
  EXPECT_EQ(stored("qos high").qos.preempts.size(), 1U);
  EXPECT_EQ(stored("qos high").qos.min_run_s, 60U);
  EXPECT_EQ(stored("account lab").association.guaranteed_gpus, 8U);
  ASSERT_EQ(put(account_with_gpus("lab", "", 0)), "");
  EXPECT_EQ(stored("account lab").association.guaranteed_gpus, 0U);
}

TEST_F(PreemptionRights, RemovingAUserHoldsTheJobsThatWaitInThatAccount) {
  for (const char* account : {"lab", "other"}) {
    c.put_account(account);
    c.put_account(account, "alice");
  }
  const JobId runs = c.start(job_of("", "lab"));
  const JobId held = waiting(job_of("", "lab")), kept = waiting(job_of("", "other"));
  ASSERT_EQ(c.run(root(), PolicyControl{true, stored("account lab user alice")}).message, "");
  EXPECT_EQ(c.job(runs).state, JobState::kRunning);
  EXPECT_EQ(c.job(held).state, JobState::kHeld);
  EXPECT_EQ(c.job(kept).state, JobState::kPending);
  EXPECT_EQ(c.order(alice(), JobAction::kRelease, held), E_XCE_PERM);
  c.put_account("lab", "alice");
  EXPECT_EQ(c.order(alice(), JobAction::kRelease, held), 0);
}

}  // namespace
}  // namespace xce::state
