// Every operation in every role, with expected values that do not come from the table of rights.
#include <capnp/schema.h>
#include <gtest/gtest.h>

#include <array>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/base/version.h"
#include "controller/service/testing/fake_replica.h"
#include "model/schema/client.capnp.h"
#include "xce/errnox.h"

namespace xce::service::testing {
namespace {

using RoleWhat = decltype(Request::what);

// Account lab, with the coordinator cora, has the sub-account wet, in which ann has job 1. Job 2 is
// otto's, in the account other. ulla is a member of wet, olga an operator through her group, and
// adam an administrator.
class RoleCluster {
 public:
  static constexpr JobId kInLab = 1, kElsewhere = 2;

  explicit RoleCluster(std::vector<std::string> private_data = {}, ServiceOptions options = {})
      : service_(std::move(options),
                 {[this] { return now_ms_ * 1000; },
                  [this] { return static_cast<int64_t>(1'700'000'000'000 + now_ms_); }},
                 &state_, &replica_, [this](const std::vector<Outgoing>& out) { leave(out); }) {
    replica_.later = [this](std::function<void()> job) { later_.push_back(std::move(job)); };
    replica_.apply = [this](Index index, std::string_view entry) { service_.apply(index, entry); };
    service_.role_changed(replica_.view);
    now_ms_ += 1000;
    service_.tick();
    settle();
    ConfigChange change;
    change.put.associations = {member("lab"),         member("wet"),
                               member("other"),       member("wet", "ann"),
                               member("wet", "ulla"), member("other", "otto")};
    change.put.associations[0].coordinators = {"cora"};
    change.put.associations[1].parent = "lab";
    AccessPolicy policy;
    policy.administrators = {"adam"};
    policy.operators = {"@ops"};
    policy.private_data = std::move(private_data);
    change.put.access = std::move(policy);
    EXPECT_EQ(call("root", OpCode::kConfigChange, Op(change)).message.text(), "");
    EXPECT_EQ(call("ann", OpCode::kJobSubmit, Op(job())).message.text(), "");
    EXPECT_EQ(call("otto", OpCode::kJobSubmit, Op(job())).message.text(), "");
  }

  static Association member(const std::string& account, const std::string& user = "") {
    Association of;
    of.account = account;
    of.user = user;
    of.is_default = !user.empty();
    return of;
  }
  static JobSpec job() {
    JobSpec spec;
    spec.body = std::make_shared<const JobBody>(JobBody{"", {"secret"}, {}});
    spec.time_limit_s = 60;
    return spec;
  }

  void connect(const std::string& name, const Identity& who) {
    const ConnId conn = clients_.size() + 1;
    clients_[name] = {conn, std::make_shared<const Identity>(who)};
    call(name, OpCode::kHello, {});
  }
  static Identity person(const std::string& user) {
    Identity who;
    who.role = Role::kUser;
    who.user = user;
    who.uid = user == "root" ? 0 : 4000 + user[0];
    return who;
  }
  // An operation without an answer has the status 0.
  Answer call(const std::string& user, OpCode ask, RoleWhat what, bool without_roles = false) {
    if (clients_.count(user) == 0) connect(user, person(user));
    Request request;
    std::tie(request.conn, request.who) = clients_.at(user);
    request.seq = request.op_seq = request.lowest_unanswered = ++seq_;
    request.client = {1, request.conn};
    request.session_start_index = state_.applied();
    request.release = own_version();
    request.ask = ask;
    request.what = std::move(what);
    request.without_roles = without_roles;
    request.flow = std::make_shared<push::Flow>();
    service_.take({std::move(request)});
    settle();
    return answers_[seq_];
  }
  // The jobs and the gaps (0) in the user's events since the last call.
  std::vector<JobId> pushed_to(const std::string& user) {
    return std::exchange(pushed_[clients_.at(user).first], {});
  }

  std::map<std::string, std::vector<std::string>> groups = {{"olga", {"staff", "ops"}}};

 private:
  void settle() {
    for (bool more = true; more;) {
      more = service_.turn() || !later_.empty();
      for (const auto& job : std::exchange(later_, {})) job();
    }
  }
  void leave(const std::vector<Outgoing>& outgoing) {
    for (const Outgoing& each : outgoing) {
      if (const auto* answer = std::get_if<Answer>(&each)) answers_[answer->seq] = *answer;
      if (const auto* delivery = std::get_if<push::Delivery>(&each)) deliver(*delivery);
      if (const auto* look_up = std::get_if<LookUpGroups>(&each)) {
        Request request = look_up->request;
        request.groups = groups[look_up->user];
        request.groups_known = true;
        later_.emplace_back([this, request] { service_.take({request}); });
      }
    }
  }
  void deliver(const push::Delivery& delivery) {
    for (const ConnId conn : delivery.to) {
      for (const push::Item& item : delivery.batch->items) {
        if (std::holds_alternative<push::Gap>(item)) pushed_[conn].push_back(0);
        const auto* const event = std::get_if<push::EventPtr>(&item);
        const Job* const job = event == nullptr ? nullptr : std::get_if<Job>(event->get());
        if (job != nullptr) pushed_[conn].push_back(job->id);
      }
    }
  }

  uint64_t now_ms_ = 1'000'000, seq_ = 0;
  state::State state_;
  FakeReplica replica_;
  std::vector<std::function<void()>> later_;
  std::map<std::string, std::pair<ConnId, std::shared_ptr<const Identity>>> clients_;
  std::map<uint64_t, Answer> answers_;
  std::map<ConnId, std::vector<JobId>> pushed_;
  Service service_;
};

Op control_of(JobId id, JobAction action, JobChange change = JobChange::kEnd) {
  JobControl control;
  control.ids = {id};
  control.action = action;
  control.modify_mask = change == JobChange::kEnd ? 0 : bit_of(change);
  control.modify.priority = 5;
  control.modify.time_limit_s = 30;
  control.modify.name = "renamed";
  control.modify.stdout_path = control.modify.stderr_path = control.modify.work_dir = "/etc";
  control.modify.account = "other";
  control.attempt = action == JobAction::kCheckpoint ? 1 : 0;
  return control;
}

Op modify_of(JobChange change) {
  return control_of(RoleCluster::kInLab, JobAction::kModify, change);
}

Op policy_of(PolicyKind kind, const std::string& account = "", const std::string& user = "") {
  PolicyControl control;
  control.policy.kind = kind;
  control.policy.association = RoleCluster::member(account, user);
  return control;
}

Op submission_with(int32_t priority, JobId step_of) {
  JobSpec spec = RoleCluster::job();
  spec.priority = priority;
  Step step;
  step.job = step_of;
  if (step_of != 0) spec.step = std::make_shared<const Step>(step);
  return spec;
}

Op instance_change(InstanceAction action) { return PoolControl{0, {{action, "n1", "p"}}}; }

Op revocation_for(const std::string& user) {
  TokenControl control;
  control.action = TokenAction::kRevokeAll;
  control.token.user = user;
  return control;
}

struct RoleCase {
  OpCode ask;
  RoleWhat what;
  // Who is not denied: user, coordinator, operator, administrator. A request may fail otherwise.
  const char* allowed;
};

std::vector<RoleCase> role_cases() {
  constexpr JobId kInLab = RoleCluster::kInLab, kElsewhere = RoleCluster::kElsewhere;
  using Text = std::string;
  std::vector<RoleCase> cases;
  const auto add = [&cases](OpCode ask, RoleWhat what, const char* allowed) {
    cases.push_back({ask, std::move(what), allowed});
  };
  for (const OpCode ask :
       {OpCode::kNop, OpCode::kHello, OpCode::kWorkerList, OpCode::kQueueList, OpCode::kUserList,
        OpCode::kResList, OpCode::kClusterConf, OpCode::kClusterStatus, OpCode::kHeartbeat,
        OpCode::kWakeup, OpCode::kUnsubscribe, OpCode::kReservationList, OpCode::kPolicyList}) {
    add(ask, {}, "ucoa");
  }
  add(OpCode::kJobList, JobFilter(), "ucoa");
  add(OpCode::kJobHist, JobFilter(), "ucoa");
  add(OpCode::kJobInfo, kInLab, "ucoa");
  add(OpCode::kResVal, Text("cpus"), "ucoa");
  add(OpCode::kSchedAdmin, Text("plan"), "ucoa");
  add(OpCode::kSubscribe, Subscription(), "ucoa");
  add(OpCode::kLedger, LedgerQuery(), "ucoa");
  add(OpCode::kAccessRead, ApiToken(), "ucoa");
  add(OpCode::kJoin, Op(Join{Role::kUser}), "ucoa");
  add(OpCode::kBackupRead, BackupPosition(), "ucoa");  // only of a backup on the same connection
  add(OpCode::kJobLog, OutputRequest{kInLab}, "a");
  add(OpCode::kJobSubmit, submission_with(5, 0), "");  // only ulla has an account
  add(OpCode::kJobSubmit, submission_with(0, 0), "u");
  add(OpCode::kJobSubmit, submission_with(0, kInLab), "a");
  add(OpCode::kRunTask, submission_with(0, kInLab), "a");
  for (const JobAction action : {JobAction::kKill, JobAction::kSuspend, JobAction::kResume,
                                 JobAction::kHold, JobAction::kRelease, JobAction::kRequeue}) {
    add(OpCode::kJobCtrl, control_of(kInLab, action), "coa");
    add(OpCode::kJobCtrl, control_of(kElsewhere, action), "oa");
  }
  add(OpCode::kJobPreview, control_of(kInLab, JobAction::kKill), "ucoa");  // it lists refusals
  add(OpCode::kJobCtrl, control_of(kInLab, JobAction::kCheckpoint), "a");
  add(OpCode::kJobCtrl, modify_of(JobChange::time_limit_s), "coa");
  for (const JobChange change : {JobChange::priority, JobChange::admin_comment, JobChange::account})
    add(OpCode::kJobCtrl, modify_of(change), "oa");
  for (const JobChange change :
       {JobChange::name, JobChange::stdout_path, JobChange::stderr_path, JobChange::work_dir}) {
    add(OpCode::kJobCtrl, modify_of(change), "a");
  }
  add(OpCode::kHostCtrl, Op(HostControl{HostAction::kDrain, "n1"}), "oa");
  add(OpCode::kHostCtrl, Op(HostControl{HostAction::kGiveUp, "n1"}), "");
  add(OpCode::kReservationCtrl, Op(ReservationControl()), "oa");
  add(OpCode::kPoolCtrl, instance_change(InstanceAction::kDrain), "oa");
  add(OpCode::kPoolCtrl, instance_change(InstanceAction::kAdopt), "a");
  add(OpCode::kPoolCtrl, instance_change(InstanceAction::kStart), "");
  add(OpCode::kWorkload, {}, "oa");
  add(OpCode::kLimitList, Text(), "ucoa");
  add(OpCode::kLimitList, Text("ann"), "oa");
  add(OpCode::kPolicyCtrl, policy_of(PolicyKind::kAssociation, "lab", "new"), "ca");
  add(OpCode::kPolicyCtrl, policy_of(PolicyKind::kAssociation, "wet", "new"), "ca");
  add(OpCode::kPolicyCtrl, policy_of(PolicyKind::kAssociation, "lab"), "a");
  add(OpCode::kPolicyCtrl, policy_of(PolicyKind::kAssociation, "other", "new"), "a");
  for (const PolicyKind kind :
       {PolicyKind::kQos, PolicyKind::kLicense, PolicyKind::kTopology, PolicyKind::kPool}) {
    add(OpCode::kPolicyCtrl, policy_of(kind, "lab", "new"), "a");
  }
  add(OpCode::kQueueCtrl, Op(QueueControl()), "a");
  add(OpCode::kLimitCtrl, Op(LimitControl()), "a");
  add(OpCode::kLedgerCtrl, Op(LedgerCorrection()), "a");
  add(OpCode::kConfigChange, Op(ConfigChange()), "a");
  add(OpCode::kConfigRead, {}, "a");
  add(OpCode::kMemberCtrl, MemberControl(), "a");
  add(OpCode::kBackup, {}, "a");
  add(OpCode::kAuditRead, AuditQuery(), "a");
  add(OpCode::kCertificateCtrl, Op(CertificateControl()), "a");
  add(OpCode::kCertificateList, {}, "a");
  add(OpCode::kServiceList, {}, "ucoa");
  add(OpCode::kServiceCtrl, Op(ServiceControl()), "ucoa");
  add(OpCode::kServiceCtrl, Op(ServiceControl{ServiceAction::kReady}), "");
  add(OpCode::kTokenList, Text(), "ucoa");
  add(OpCode::kTokenList, Text("ann"), "a");
  add(OpCode::kTokenList, Text("*"), "a");
  add(OpCode::kTokenCtrl, revocation_for(""), "ucoa");
  add(OpCode::kTokenCtrl, revocation_for("ann"), "a");
  add(OpCode::kAuditDenial, AuditDenial(), "");
  add(OpCode::kUpdateResvals, Op(UpdateResvals()), "");
  add(OpCode::kNotify, Op(Notify()), "");
  add(OpCode::kJobDispatch, Op(Dispatches()), "");
  add(OpCode::kSetPendReason, Op(PendReasons()), "");
  add(OpCode::kEstimates, EstimateList(), "");
  add(OpCode::kJobLogData, OutputChunk(), "");
  return cases;
}

TEST(Roles, EveryOperationIsTried) {
  // The gateway refuses these two from any client.
  std::set<OpCode> tried = {OpCode::kTick, OpCode::kHostLost};
  for (const RoleCase& one : role_cases()) tried.insert(one.ask);
  for (unsigned i = 0; i < capnp::Schema::from<wire::Op>().getUnionFields().size(); ++i)
    EXPECT_EQ(tried.count(static_cast<OpCode>(i)), 1U) << name_of(static_cast<OpCode>(i));
}

TEST(Roles, EachRoleMayDoExactlyWhatItShould) {
  const std::vector<std::pair<char, std::string>> callers = {
      {'u', "ulla"}, {'c', "cora"}, {'o', "olga"}, {'a', "adam"}};
  int row = 0;
  for (const RoleCase& one : role_cases()) {
    std::string allowed, messages;
    for (const auto& [letter, user] : callers) {
      const Answer answer = RoleCluster().call(user, one.ask, one.what);
      if (answer.status != E_XCE_PERM && answer.status != E_XCE_AUTH) allowed += letter;
      messages += "\n" + user + ": " + answer.message.text();
    }
    EXPECT_EQ(allowed, one.allowed) << "row " << row++ << ", " << name_of(one.ask) << messages;
  }
}

bool may_kill(RoleCluster* cluster, const std::string& user, bool without_roles = false) {
  const Op kill = control_of(RoleCluster::kElsewhere, JobAction::kKill);
  return cluster->call(user, OpCode::kJobCtrl, kill, without_roles).status == 0;
}

TEST(Roles, DoNotApplyThroughAPortalOrOnTheWordOfAWorker) {
  ServiceOptions options;
  options.login_hosts = HostNames::parse("login1").value();
  RoleCluster cluster({}, options);
  EXPECT_FALSE(may_kill(&cluster, "adam", /*without_roles=*/true));
  for (const char* host : {"n1", "login1"}) {
    Identity who = RoleCluster::person("adam");
    who.voucher = Role::kWorker;
    who.name = host;
    cluster.connect(host, who);
  }
  EXPECT_EQ(cluster.call("n1", OpCode::kConfigRead, {}).status, E_XCE_PERM);
  EXPECT_EQ(cluster.call("login1", OpCode::kConfigRead, {}).status, 0);
  EXPECT_FALSE(may_kill(&cluster, "@ops"));  // a user's name is no group
  EXPECT_TRUE(may_kill(&cluster, "olga"));
  cluster.groups["olga"] = {"staff"};
  EXPECT_FALSE(may_kill(&cluster, "olga"));
}

std::vector<JobId> jobs_shown_to(RoleCluster* cluster, const std::string& user,
                                 const JobFilter& filter = {}) {
  const auto page = std::get<JobPageBody>(cluster->call(user, OpCode::kJobList, filter).body);
  std::vector<JobId> ids;
  ids.reserve(page.jobs.size());
  for (const Job& job : page.jobs) ids.push_back(job.id);
  EXPECT_EQ(page.total, ids.size());
  return ids;
}

TEST(Privacy, HidesJobsFromListsAndRefusals) {
  using Ids = std::vector<JobId>;
  RoleCluster cluster({"jobs"});
  EXPECT_EQ(jobs_shown_to(&cluster, "ulla"), Ids{});
  EXPECT_EQ(jobs_shown_to(&cluster, "ann"), Ids{1});
  EXPECT_EQ(jobs_shown_to(&cluster, "cora"), Ids{1});
  EXPECT_EQ(jobs_shown_to(&cluster, "olga"), (Ids{1, 2}));
  JobFilter by_user, by_id;
  by_user.user = "otto";
  by_id.ids = {1, 2};
  EXPECT_EQ(jobs_shown_to(&cluster, "ann", by_user), Ids{});
  EXPECT_EQ(jobs_shown_to(&cluster, "cora", by_id), Ids{1});
  EXPECT_EQ(cluster.call("ann", OpCode::kJobInfo, JobId{2}).status, E_XCE_NOENT);
  for (const Answer& refusal :
       {cluster.call("ann", OpCode::kJobCtrl, control_of(2, JobAction::kKill)),
        cluster.call("ann", OpCode::kJobCtrl, control_of(2, JobAction::kCheckpoint)),
        cluster.call("ann", OpCode::kJobSubmit, submission_with(0, 2)),
        cluster.call("ann", OpCode::kJobLog, OutputRequest{2})}) {
    EXPECT_EQ(refusal.message.text(), "job 2 is not one of your jobs");
  }
  EXPECT_EQ(std::get<std::vector<User>>(cluster.call("ann", OpCode::kUserList, {}).body).size(),
            1U);
}

TEST(Privacy, ShowsRootOnAWorkerThePublicFieldsOfAllJobs) {
  RoleCluster cluster({"jobs"});
  for (const char* user : {state::kRootOnWorker, "nobody"}) {
    Identity who = RoleCluster::person(user);
    who.uid = kNobodyId;
    who.voucher = Role::kWorker;
    who.name = "n1";
    cluster.connect(user, who);
  }
  EXPECT_EQ(jobs_shown_to(&cluster, "nobody"), std::vector<JobId>{});
  EXPECT_EQ(jobs_shown_to(&cluster, state::kRootOnWorker), (std::vector<JobId>{1, 2}));
  const Answer job = cluster.call(state::kRootOnWorker, OpCode::kJobInfo, JobId{1});
  EXPECT_EQ(std::get<JobPageBody>(job.body).jobs.at(0).spec.body, nullptr);
  EXPECT_FALSE(may_kill(&cluster, state::kRootOnWorker));
}

TEST(Privacy, HidesOtherAccountsAndMembers) {
  RoleCluster cluster({"accounts"});
  const auto shown = [&cluster](const std::string& user) {
    const Answer answer = cluster.call(user, OpCode::kPolicyList, {});
    std::string keys;
    for (const Policy& policy : std::get<std::vector<Policy>>(answer.body))
      keys += policy.association.account + "/" + policy.association.user + " ";
    return keys;
  };
  EXPECT_EQ(shown("ann"), "lab/ wet/ wet/ann ");
  EXPECT_EQ(shown("cora"), "lab/ wet/ wet/ann wet/ulla ");
  EXPECT_EQ(shown("olga"), "lab/ other/ other/otto wet/ wet/ann wet/ulla ");
}

TEST(Privacy, FiltersEventsAndEndsASubscriptionWhoseRightsChange) {
  using Ids = std::vector<JobId>;
  RoleCluster cluster({"jobs"});
  for (const char* user : {"otto", "cora", "olga"})
    cluster.call(user, OpCode::kSubscribe, Subscription());
  cluster.call("ann", OpCode::kSubscribe, Subscription{0, {1, 2}});
  for (const JobId id : {1, 2})
    cluster.call("root", OpCode::kJobCtrl, control_of(id, JobAction::kHold));
  EXPECT_EQ(cluster.pushed_to("ann"), Ids{1});
  EXPECT_EQ(cluster.pushed_to("otto"), Ids{2});
  EXPECT_EQ(cluster.pushed_to("cora"), Ids{1});
  EXPECT_EQ(cluster.pushed_to("olga"), (Ids{1, 2}));

  Op without_coordinators = policy_of(PolicyKind::kAssociation, "lab");
  std::get<PolicyControl>(without_coordinators).with_resource_limits = true;
  ASSERT_EQ(cluster.call("root", OpCode::kPolicyCtrl, without_coordinators).status, 0);
  cluster.groups.clear();
  cluster.call("olga", OpCode::kHello, {});  // a subscriber's ping
  cluster.call("root", OpCode::kJobCtrl, control_of(1, JobAction::kRelease));
  EXPECT_EQ(cluster.pushed_to("ann"), Ids{1});
  EXPECT_EQ(cluster.pushed_to("cora"), Ids{0});
  EXPECT_EQ(cluster.pushed_to("olga"), Ids{0});
}

TEST(Blocking, AnswersARepeatWithASubmitKey) {
  RoleCluster cluster;
  JobSpec spec = RoleCluster::job();
  spec.submit_key = "nightly";
  ASSERT_EQ(cluster.call("ann", OpCode::kJobSubmit, Op(spec)).status, 0);
  AccessPolicy policy;
  policy.blocked_users = {"ann"};
  ConfigChange change;
  change.put.access = std::move(policy);
  ASSERT_EQ(cluster.call("root", OpCode::kConfigChange, Op(change)).status, 0);
  EXPECT_EQ(cluster.call("ann", OpCode::kJobSubmit, Op(spec)).message.code(),
            "job_already_submitted");
}

TEST(Blocking, RefusesReadsEndsSubscriptionsAndIsHiddenFromUsers) {
  RoleCluster cluster;
  ASSERT_EQ(cluster.call("ann", OpCode::kSubscribe, Subscription()).status, 0);
  cluster.pushed_to("ann");
  AccessPolicy policy;
  policy.blocked_users = {"ann", "adam"};
  ConfigChange change;
  change.put.access = std::move(policy);
  ASSERT_EQ(cluster.call("root", OpCode::kConfigChange, Op(change)).status, 0);
  cluster.pushed_to("ann");
  ASSERT_EQ(cluster.call("otto", OpCode::kJobSubmit, Op(RoleCluster::job())).status, 0);
  EXPECT_EQ(cluster.pushed_to("ann"), std::vector<JobId>());
  for (const char* const user : {"ann", "adam"}) {
    for (const auto& [ask, what] : {std::pair<OpCode, RoleWhat>(OpCode::kJobList, JobFilter()),
                                    {OpCode::kSubscribe, Subscription()},
                                    {OpCode::kAuditRead, AuditQuery()},
                                    {OpCode::kBackup, {}},
                                    {OpCode::kJobSubmit, Op(RoleCluster::job())}})
      EXPECT_EQ(cluster.call(user, ask, what).message.code(), "user_is_blocked") << name_of(ask);
  }
  const auto listed_for = [&cluster](const char* user) {
    const Answer answer = cluster.call(user, OpCode::kAccessRead, ApiToken());
    return std::get<AccessInfo>(answer.body).policy.blocked_users.size();
  };
  EXPECT_EQ(listed_for("olga"), 2U);
  EXPECT_EQ(listed_for("otto"), 0U);
}

}  // namespace
}  // namespace xce::service::testing
