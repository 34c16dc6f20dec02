// Limits at submission, the usage of budgets, and the verdicts of the submit filter.
#include "controller/state/testing/state_testutil.h"
#include "model/accounting/budget.h"
#include "model/accounting/inheritance.h"
#include "model/accounting/quota.h"

namespace xce::state {
namespace {

// Alice is in account lab, which is part of physics. The QOS are normal and high.
struct Center : Cluster {
  explicit Center(ClusterVersion version = since(kVersion04)) : Cluster(version) {
    for (const char* name : {"normal", "high"}) {
      Policy qos;
      qos.kind = PolicyKind::kQos;
      qos.qos.name = name;
      qos.qos.for_everyone = true;
      run(root(), PolicyControl{false, qos});
    }
    add({"physics"});
    add({"lab", "", "physics"});
    add({"lab", "alice"});
  }
  void add(Association of) {
    Policy policy;
    policy.association = std::move(of);
    EXPECT_EQ(run(root(), PolicyControl{false, policy}).message, "");
  }
  template <typename Set>
  void change(const std::string& key, const Set& set, bool reset = false) {
    Policy policy = state.policies().at(key);
    set(policy.association);
    EXPECT_EQ(run(root(), PolicyControl{false, policy, true, reset}).message, "");
  }
  void change_queue(Queue queue, uint32_t mask) {
    queue.name = "default";
    EXPECT_EQ(run(root(), QueueControl{QueueAction::kUpdate, queue, mask}).message, "");
  }
  int remove(const std::string& key) {
    return run(root(), PolicyControl{true, state.policies().at(key)}).status;
  }
  uint64_t used(const std::string& key, const char* resource = "cpu") const {
    return used_seconds(used_of(state.policies().at(key)), resource);
  }
};
constexpr char kAlice[] = "account lab user alice";

TEST(Admission, ALimitOfZeroAllowsNothingAndSurvivesAnOlderClient) {
  Center c;
  c.change(kAlice, [](Association& of) { set_quota_limit(&of.quota, &Quota::max_submitted, 0); });
  EXPECT_EQ(c.run(alice(), a_job()).why, Why::kAccountLimit);
  c.add({"lab", "alice"});
  EXPECT_EQ(c.run(alice(), a_job()).why, Why::kAccountLimit);
  c.change(kAlice, [](Association& of) { of.quota = {}; });
  EXPECT_EQ(c.run(alice(), a_job()).status, 0);
}

TEST(Admission, SubmittedJobsIncludeRunningOnesAndSubAccounts) {
  Center c;
  c.change("account physics", [](Association& of) { of.quota.max_submitted = 2; });
  c.running();
  EXPECT_EQ(c.run(alice(), a_job()).status, 0);
  EXPECT_EQ(c.run(alice(), a_job()).why, Why::kAccountLimit);
  c.notify("n1", {c.report("n1", NotifyKind::kFinish, 1)});
  EXPECT_EQ(c.run(alice(), a_job()).status, 0);
}

TEST(Admission, UsersInheritDefaultsUnlessTheyHaveTheirOwn) {
  Center c;
  c.change("account physics", [](Association& of) { of.user_defaults.max_job_cpus = 2; });
  JobSpec wide = a_job();
  wide.cpus = 3;
  EXPECT_EQ(c.run(alice(), wide).why, Why::kAccountLimit);
  c.change(kAlice, [](Association& of) { of.quota.max_job_cpus = 3; });
  EXPECT_EQ(c.run(alice(), wide).status, 0);
}

TEST(Admission, AJobWithoutATimeGetsTheSmallestLimitFromVersion04) {
  for (const ClusterVersion version : {kSlurmVersion, since(kVersion04)}) {
    Center c(version);
    Queue queue;
    queue.max_time_s = 86400;
    c.change_queue(queue, bit_of(QueueChange::max_time_s));
    c.change(kAlice, [](Association& of) { of.quota.max_time_s = 7200; });
    c.change("account lab", [](Association& of) { of.quota.max_time_s = 3600; });
    const Result result = c.run(alice(), a_job());
    EXPECT_EQ(result.status == 0 ? c.job(result.job).spec.time_limit_s : 0,
              version >= kVersion04 ? 3600U : 0U);
  }
}

TEST(Admission, QueueListsCanCoverSubAccounts) {
  Center c;
  Queue queue;
  queue.allowed_accounts = queue.denied_accounts = {"physics"};
  queue.allow_sub_accounts = true;
  c.change_queue(queue, bit_of(QueueChange::allowed_accounts));
  EXPECT_EQ(c.run(alice(), a_job()).why, Why::kBadAccount);
  c.change_queue(queue, bit_of(QueueChange::allow_sub_accounts));
  EXPECT_EQ(c.run(alice(), a_job()).status, 0);
  c.change_queue(queue, bit_of(QueueChange::denied_accounts));
  EXPECT_EQ(c.run(alice(), a_job()).why, Why::kBadAccount);
}

TEST(Admission, RemovalsLockNobodyOut) {
  Center c;
  c.change("account lab", [](Association& of) { of.qos = {"normal", "high"}; });
  EXPECT_EQ(c.remove("qos normal"), E_XCE_BUSY);
  EXPECT_EQ(c.remove("qos high"), 0);
  EXPECT_EQ(c.state.policies().at("account lab").association.qos,
            std::vector<std::string>{"normal"});
  c.add({"physics", "alice"});
  EXPECT_EQ(c.remove(kAlice), 0);
  EXPECT_EQ(c.state.default_account("alice"), "physics");
}

TEST(Charges, EachAttemptIsChargedOnceToTheWholeChain) {
  Center c;
  Queue queue;
  queue.billing_weights = "cpu=3";
  c.change_queue(queue, bit_of(QueueChange::billing_weights));
  const JobId id = c.running(c.with([](JobOptions& options) { options.qos = "high"; }));
  c.time_ms += 10'000;
  c.control(alice(), JobAction::kRequeue, {id});
  const Report end = c.report("n1", NotifyKind::kFinish, id);
  c.notify("n1", {end});
  c.notify("n1", {end});  // as after a failover
  c.dispatch(c.plan(id, {"n1"}));
  c.notify("n1", {c.report("n1", NotifyKind::kStart, id)});
  c.time_ms += 5'000;
  c.notify("n1", {c.report("n1", NotifyKind::kFinish, id)});
  for (const char* key : {kAlice, "account lab", "account physics", "qos high"}) {
    EXPECT_EQ(c.used(key), 15U) << key;
    EXPECT_EQ(c.used(key, "billing"), 45U) << key;
  }
  EXPECT_EQ(c.used("qos normal"), 0U);
  c.change("account lab", [](Association& of) { of.used.clear(); });
  EXPECT_EQ(c.used("account lab"), 15U) << "only a reset changes it";
  c.change(
      "account lab", [](Association&) {}, /*reset=*/true);
  for (const char* key : {kAlice, "account lab", "account physics"})
    EXPECT_EQ(c.used(key), 0U) << key;
}

TEST(Charges, ABudgetNeedsTimeLimits) {
  Center c;
  c.change("account physics", [](Association& of) { of.budgets = {{"gres/gpu", 60}}; });
  EXPECT_EQ(c.run(alice(), a_job()).status, 0) << "it uses no GPU";
  c.change("account physics", [](Association& of) { of.budgets = {{"cpu", 60}}; });
  EXPECT_EQ(c.run(alice(), a_job()).why, Why::kAccountLimit);
}

TEST(FilterVerdicts, ARejectedRetryFindsTheJobOfTheFirstAttempt) {
  Center c;
  JobSpec spec = a_job();
  spec.submit_key = "first";
  Command command;
  command.who = alice();
  command.op = spec;
  command.filter_message = "noted";
  EXPECT_EQ(c.apply({command}).results[0].message, "noted");
  command.filter_rejected = true;
  EXPECT_EQ(c.apply({command}).results[0].status, E_XCE_DUP_JOB);
  std::get<JobSpec>(command.op).submit_key = "second";
  EXPECT_EQ(c.apply({command}).results[0].status, E_XCE_PERM);
}

}  // namespace
}  // namespace xce::state
