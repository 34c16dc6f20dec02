// Accounts, qualities of service and licences.
#include "controller/state/testing/state_testutil.h"

namespace xce::state {
namespace {

struct Site : Cluster {
  Site() : Cluster(since(kSlurmVersion)) {}
  std::string account(const std::string& name, const std::string& user = "",
                      const std::string& parent = "", Quota quota = {},
                      std::vector<std::string> qos = {}) {
    Policy policy;
    policy.association = {name, user, parent, 1, false, quota, std::move(qos)};
    return says(root(), PolicyControl{false, policy});
  }
  std::string qos(Qos qos) {
    Policy policy;
    policy.kind = PolicyKind::kQos;
    policy.qos = std::move(qos);
    return says(root(), PolicyControl{false, policy});
  }
  std::string license(const std::string& name, uint32_t total, uint32_t elsewhere = 0) {
    Policy policy;
    policy.kind = PolicyKind::kLicense;
    policy.license = {name, total, elsewhere, 0};
    return says(root(), PolicyControl{false, policy});
  }
  std::string remove(Policy policy) { return says(root(), PolicyControl{true, std::move(policy)}); }
  Job submitted(const Identity& who, const std::string& account = "", const std::string& qos = "") {
    JobSpec spec = with([&](JobOptions& options) { options.qos = qos; });
    spec.account = account;
    const Result result = run(who, spec);
    return result.status == 0 ? job(result.job) : Job();
  }
  Why refusal() const { return applied.results.at(0).why; }
};

TEST(Accounts, AreWordsUntilThereIsOne) {
  Site c;
  EXPECT_EQ(c.submitted(alice(), "anything").spec.account.get(), "anything");
  EXPECT_EQ(c.account("lab"), "ok: account lab");
  EXPECT_EQ(c.submitted(alice(), "anything").id, 0u);
  EXPECT_EQ(c.refusal(), Why::kBadAccount);
}

TEST(Accounts, AJobNamesOneInAShortLine) {
  const std::string too_long(256, 'x');
  JobSpec spec = a_job();
  spec.account = too_long;
  EXPECT_EQ(Cluster(kVersion07).run(alice(), spec).status, 0);
  Site c;
  c.upgrade_to(since(kVersion08));
  EXPECT_NE(c.submitted(alice(), "ann@lab: 2027").id, 0U);
  for (const std::string& name : {too_long, std::string("a\nb"), std::string("\xc2\x9b")}) {
    EXPECT_EQ(c.submitted(alice(), name).id, 0U);
    EXPECT_EQ(c.refusal(), Why::kBadAccount);
  }
}

TEST(Accounts, ChargeTheirUsersJobsTheFirstOneByDefault) {
  Site c;
  c.account("lab");
  c.account("course", "", "lab");
  EXPECT_EQ(c.account("lab", "alice"), "ok: account lab user alice");
  c.account("course", "alice");
  EXPECT_EQ(c.submitted(alice()).spec.account.get(), "lab");
  EXPECT_EQ(c.submitted(alice(), "course").spec.account.get(), "course");
  EXPECT_EQ(c.submitted(bob()).id, 0u);
  EXPECT_EQ(c.refusal(), Why::kBadAccount);
  Policy policy;
  policy.association = {"course", "alice"};
  policy.association.is_default = true;
  EXPECT_EQ(c.says(root(), PolicyControl{false, policy}),
            "ok: account course user alice, account lab user alice");
  EXPECT_EQ(c.submitted(alice()).spec.account.get(), "course");
}

TEST(Accounts, StayAsLongAsSomethingNeedsThem) {
  Site c;
  c.account("lab");
  c.account("course", "", "lab");
  c.account("course", "alice");
  Policy lab, course, member;
  lab.association.account = "lab";
  course.association.account = "course";
  member.association = {"course", "alice"};
  EXPECT_EQ(c.remove(lab), "BUSY: ");
  EXPECT_EQ(c.remove(course), "BUSY: ");
  EXPECT_EQ(c.account("lab", "", "course"), "INVALID: ") << "it would be a part of itself";
  EXPECT_EQ(c.remove(member), "ok: account course user alice gone");
  EXPECT_EQ(c.remove(course), "ok: account course gone");
  EXPECT_EQ(c.remove(lab), "ok: account lab gone");
  EXPECT_EQ(c.remove(lab), "NOENT: ");
}

TEST(Accounts, AreForAdministratorsToChange) {
  Site c;
  EXPECT_EQ(c.says(alice(), PolicyControl{}), "PERM: ");
  c.account("lab");
  Policy seen = c.state.policies().begin()->second;
  c.account("lab", "", "", Quota{3});
  EXPECT_EQ(c.says(root(), PolicyControl{false, seen}), "STALE: ");
}

TEST(Quotas, BoundWhatWaitsAndWhatOneJobMayAskFor) {
  Site c;
  c.account("lab");
  Quota quota;
  quota.max_pending = 2;
  quota.max_time_s = 60;
  c.account("lab", "alice", "", quota);
  EXPECT_EQ(c.submitted(alice()).spec.time_limit_s, 60u);
  JobSpec longer = a_job();
  longer.time_limit_s = 61;
  EXPECT_EQ(c.run(alice(), longer).why, Why::kAccountLimit);
  c.submitted(alice());
  EXPECT_EQ(c.submitted(alice()).id, 0u);
  EXPECT_EQ(c.refusal(), Why::kAccountLimit);
  c.control(alice(), JobAction::kKill, {1});
  EXPECT_NE(c.submitted(alice()).id, 0u);
}

TEST(QualitiesOfService, AreThoseOfTheAccountAndOfTheQueue) {
  Site c;
  EXPECT_EQ(c.submitted(alice(), "", "word").spec.options->qos, "word");
  EXPECT_EQ(c.qos({"normal"}), "ok: qos normal");
  Quota one;
  one.max_pending = 1;
  c.qos({"high", 100, {}, one});
  c.account("lab", "", "", {}, {"normal", "high"});
  c.account("lab", "alice");
  c.account("lab", "bob", "", {}, {"normal"});
  EXPECT_EQ(c.submitted(alice()).spec.options->qos, "normal");
  EXPECT_EQ(c.submitted(alice(), "", "high").spec.options->qos, "high");
  EXPECT_EQ(c.submitted(alice(), "", "high").id, 0u);
  EXPECT_EQ(c.refusal(), Why::kQosLimit);
  EXPECT_EQ(c.submitted(bob(), "", "high").id, 0u);
  EXPECT_EQ(c.refusal(), Why::kBadQos);
  EXPECT_EQ(c.submitted(bob(), "", "nonesuch").id, 0u);
  EXPECT_EQ(c.refusal(), Why::kBadQos);
}

TEST(Licenses, AreGivenToNoMoreJobsThanThereAre) {
  Site c;
  c.join_scheduler("s", 1);
  c.join_host("n1", 4);
  EXPECT_EQ(c.license("matlab", 3, 1), "ok: license matlab");
  const JobSpec spec = c.with([](JobOptions& o) { o.licenses = {{"matlab", 1}}; });
  for (int i = 0; i < 3; ++i) c.run(alice(), spec);
  EXPECT_EQ(c.dispatch(c.plan(1, {"n1"})), "ok: host n1 UP 1/4, job 1 STARTING @n1");
  EXPECT_EQ(c.dispatch(c.plan(2, {"n1"})), "ok: host n1 UP 2/4, job 2 STARTING @n1");
  EXPECT_EQ(c.dispatch(c.plan(3, {"n1"})), "STALE: ");
  EXPECT_EQ(c.state.policies().begin()->second.license.used, 2u);
  c.notify("n1", {c.report("n1", NotifyKind::kStart, 1)});
  c.notify("n1", {c.report("n1", NotifyKind::kFinish, 1)});
  EXPECT_EQ(c.dispatch(c.plan(3, {"n1"})), "ok: host n1 UP 2/4, job 3 STARTING @n1");
  c.license("matlab", 9);
  EXPECT_EQ(c.state.policies().begin()->second.license.used, 2u);
}

}  // namespace
}  // namespace xce::state
