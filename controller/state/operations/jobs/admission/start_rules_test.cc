// Access that is withdrawn while a job waits, and which QOS a user may use.
#include <string>
#include <utility>
#include <vector>

#include "controller/state/testing/attempts_testutil.h"

namespace xce::state {
namespace {

using NameList = std::vector<std::string>;

struct GrantSite : AttemptCluster {
  explicit GrantSite(ClusterVersion version = since(kVersion08)) : AttemptCluster(4, version) {}

  void allow(QueueChange change, NameList Queue::*list, NameList names) {
    Queue queue;
    queue.*list = std::move(names);
    change_queue(bit_of(change), queue);
  }
  void add_qos(const std::string& name, bool for_everyone = false) {
    Policy policy;
    policy.kind = PolicyKind::kQos;
    policy.qos.name = name;
    policy.qos.for_everyone = for_everyone;
    EXPECT_EQ(run(root(), PolicyControl{false, policy, true}).message, "");
  }
  Result grant(const Association& record, const Identity& who = root()) {
    Policy policy;
    policy.association = record;
    return run(who, PolicyControl{false, policy, true, false, true, true});
  }
  void grant(const std::string& account, const std::string& user, const std::string& parent,
             NameList qos) {
    EXPECT_EQ(grant({account, user, parent, 1, false, {}, std::move(qos)}).message, "");
  }
  NameList qos_of(const std::string& key) { return state.policies().at(key).association.qos; }
  Result submit_with(const std::string& qos) {
    return run(alice(), with([&](JobOptions& options) { options.qos = qos; }));
  }
  JobState try_start(JobId id) {
    Dispatch item = plan(id, {"n1"});
    for (Alloc& alloc : item.allocs) alloc.memory_mb = job(id).spec.memory_mb;
    dispatch(item);
    return job(id).state;
  }
};

Identity alice_in(NameList groups) {
  Identity who = alice();
  who.groups = std::move(groups);
  return who;
}

TEST(AccessAtStart, HoldsAJobThatItsQueueNoLongerAdmits) {
  for (const auto& [change, list] : {std::pair{QueueChange::allowed_users, &Queue::allowed_users},
                                     {QueueChange::allowed_groups, &Queue::allowed_groups},
                                     {QueueChange::allowed_accounts, &Queue::allowed_accounts},
                                     {QueueChange::allowed_qos, &Queue::allowed_qos}}) {
    GrantSite c;
    const JobId id = c.run(alice(), a_job()).job, of_root = c.run(root(), a_job()).job;
    c.allow(change, list, {"other"});
    EXPECT_EQ(c.try_start(id), JobState::kHeld);
    EXPECT_EQ(c.try_start(of_root), JobState::kStarting);
    EXPECT_NE(c.order(alice(), JobAction::kRelease, id), 0);
    EXPECT_EQ(c.order(root(), JobAction::kRelease, id), 0);
    EXPECT_EQ(c.try_start(id), JobState::kStarting) << "an operator's exception";
  }
}

TEST(AccessAtStart, FollowsTheGroupByWhichAJobWasAdmitted) {
  GrantSite c;
  c.allow(QueueChange::allowed_groups, &Queue::allowed_groups, {"a", "b"});
  const JobId of_a = c.run(alice_in({"a"}), a_job()).job,
              of_b = c.run(alice_in({"b"}), a_job()).job;
  c.allow(QueueChange::allowed_groups, &Queue::allowed_groups, {"b", "c"});
  EXPECT_EQ(c.try_start(of_b), JobState::kStarting);
  EXPECT_EQ(c.try_start(of_a), JobState::kHeld);
  EXPECT_EQ(c.order(alice_in({"c"}), JobAction::kRelease, of_a), 0);
  EXPECT_EQ(c.try_start(of_a), JobState::kStarting);
}

TEST(AccessAtStart, IgnoresWhatASubmissionClaims) {
  GrantSite c;
  const JobId id = c.run(alice(), c.with([](JobOptions& options) {
                      options.access_by_operator = true;
                      options.admitted_groups = {"a"};
                    })).job;
  c.allow(QueueChange::allowed_groups, &Queue::allowed_groups, {"a"});
  EXPECT_EQ(c.try_start(id), JobState::kHeld);
}

TEST(AccessAtStart, LeavesAJobItsOtherQueues) {
  GrantSite c;
  QueueControl other;
  other.queue.name = "other";
  c.run(root(), other);
  JobSpec spec = c.with([](JobOptions& options) { options.queues = {"default", "other"}; });
  spec.queue = "default";
  const JobId id = c.run(alice(), spec).job;
  c.allow(QueueChange::allowed_groups, &Queue::allowed_groups, {"a"});
  EXPECT_EQ(c.try_start(id), JobState::kPending);
  EXPECT_EQ(c.job(id).spec.queue, "other");
  EXPECT_EQ(c.try_start(id), JobState::kStarting);
}

TEST(GrantedQos, AreOnlyNormalAndThoseForEveryoneWithoutAList) {
  GrantSite c;
  for (const char* const name : {"normal", "urgent"}) c.add_qos(name);
  c.add_qos("low", /*for_everyone=*/true);
  for (const bool has_accounts : {false, true}) {
    if (has_accounts) c.put_account("lab"), c.put_account("lab", "alice");
    EXPECT_EQ(c.submit_with("normal").status, 0);
    EXPECT_EQ(c.submit_with("low").status, 0);
    EXPECT_EQ(c.submit_with("urgent").message.code(), "qos_access_denied");
  }
  c.grant("lab", "", "", {"normal", "urgent"});
  EXPECT_EQ(c.submit_with("urgent").status, 0);
  EXPECT_NE(c.submit_with("low").status, 0);
}

TEST(GrantedQos, CannotBeTakenByACoordinator) {
  GrantSite c;
  c.add_qos("urgent");
  Association lab{"lab"}, listed{"lab", "bob"}, by_default = listed;
  lab.coordinators = {"alice"};
  ASSERT_EQ(c.grant(lab).status, 0);
  Identity coordinator = alice();
  coordinator.with_roles = true;
  ASSERT_EQ(c.grant(listed, coordinator).message, "");
  listed.qos = {by_default.default_qos = "urgent"};
  EXPECT_EQ(c.grant(listed, coordinator).status, E_XCE_PERM);
  EXPECT_EQ(c.grant(by_default, coordinator).status, E_XCE_PERM);
}

TEST(GrantedQos, LeaveTheListsBelowAndHoldWaitingJobs) {
  GrantSite c;
  for (const char* const name : {"normal", "high", "urgent", "own"}) c.add_qos(name);
  c.grant("physics", "", "", {"normal", "high", "urgent"});
  c.grant("theory", "", "physics", {"normal", "high", "urgent", "own"});
  c.grant("theory", "alice", "", {"urgent"});
  const JobId id = c.submit_with("urgent").job;
  c.grant("physics", "", "", {"normal", "high"});
  EXPECT_EQ(c.qos_of("account theory"), (NameList{"normal", "high", "own"}));
  EXPECT_EQ(c.qos_of("account theory user alice"), NameList{"normal"});
  EXPECT_EQ(c.try_start(id), JobState::kHeld);
}

TEST(GrantedQos, AndGroupsOfAnEarlierReleaseStayAfterTheUpgrade) {
  GrantSite c(kVersion07);
  c.add_qos("old");
  c.allow(QueueChange::allowed_groups, &Queue::allowed_groups, {"a"});
  const JobId id = c.run(alice_in({"a"}), a_job()).job;
  c.upgrade_to(kVersion08);
  EXPECT_EQ(c.try_start(id), JobState::kStarting);
  c.allow(QueueChange::allowed_groups, &Queue::allowed_groups, {});
  c.add_qos("new");
  EXPECT_EQ(c.submit_with("old").status, 0);
  EXPECT_NE(c.submit_with("new").status, 0);
}

}  // namespace
}  // namespace xce::state
