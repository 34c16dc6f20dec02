#include "model/codes/replicas.h"

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "controller/state/operations/services/service_label.h"
#include "controller/state/snapshot.h"
#include "controller/state/testing/state_testutil.h"

namespace xce::state {
namespace {

JobSpec a_service(uint32_t replicas, const std::string& name = "llm") {
  JobSpec spec = Cluster::with([replicas](JobOptions& options) {
    options.defines_service = true;
    options.service_replicas = replicas;
  });
  spec.name = name;
  return spec;
}

class ReplicasTest : public testing::Test {
 protected:
  ReplicasTest() {
    c.join_scheduler("s", 1);
    for (const char* host : {"n1", "n2", "n3"}) c.join_host(host, 4);
  }

  const ServiceRecord& record() const { return c.state.services().at("llm--alice").record; }
  std::string phases() const {
    std::vector<std::string> words;
    for (const ServiceReplica& one : record().replicas)
      words.push_back(
          absl::StrCat(one.job, " ", kEnumNames<ReplicaPhase>.at(static_cast<size_t>(one.phase))));
    return absl::StrJoin(words, ", ");
  }
  Result control(ServiceAction action, JobId job = 0, uint32_t replicas = 0,
                 const Identity& who = a_daemon(Role::kApiserver, "api")) {
    return c.run(who, ServiceControl{action, "llm", "alice", replicas, {}, job});
  }
  void start(JobId id, const std::string& host) {
    c.dispatch(c.plan(id, {host}));
    Report report = c.report(host, NotifyKind::kStart, id);
    report.port = 10000 + id;
    c.notify(host, {report});
  }
  void make_ready(JobId id, const std::string& host) {
    start(id, host);
    control(ServiceAction::kReady, id);
  }
  void finish(JobId id, JobState outcome = JobState::kKilled) {
    const std::string host = c.job(id).allocs.front().host;
    Report report = c.report(host, NotifyKind::kFinish, id);
    report.outcome = outcome;
    report.exit_code = outcome == JobState::kFailed ? 3 : 0;
    c.notify(host, {report});
  }
  void serve_two(JobSpec spec = a_service(2)) {
    ASSERT_EQ(c.run(alice(), std::move(spec)).status, 0) << c.message();
    make_ready(1, "n1");
    make_ready(2, "n2");
    ASSERT_EQ(phases(), "1 ready, 2 ready");
  }

  Cluster c;
};

TEST_F(ReplicasTest, ReplicasAreJobsWithoutALeaseThatAvoidEachOtherForAMoment) {
  c.run(alice(), a_service(2));
  EXPECT_EQ(phases(), "1 starting");
  start(1, "n1");
  EXPECT_EQ(c.job(1).attempts->port, 10001);
  EXPECT_FALSE(c.job(1).spec.requeue);
  EXPECT_EQ(c.job(2).spec.user, "alice");
  EXPECT_EQ(c.job(2).attempts->avoided->hosts, "n1");
  c.pass(record().due_ms - c.time_ms);
  EXPECT_TRUE(c.job(2).attempts->avoided.empty());
}

TEST_F(ReplicasTest, AnUpdateReplacesOneAtATimeAndWaitsForRequests) {
  serve_two();
  EXPECT_EQ(c.run(alice(), a_service(0)).count, 2u);
  start(3, "n3");
  c.pass(60'000);
  EXPECT_EQ(phases(), "1 ready, 2 ready, 3 starting");
  control(ServiceAction::kReady, 3);
  c.pass(1500);
  control(ServiceAction::kBusy, 1);
  c.pass(1500);
  EXPECT_EQ(phases(), "1 retiring, 2 ready, 3 ready");
  EXPECT_EQ(c.job(1).desired, Desired::kRun);
  c.pass(500);
  EXPECT_EQ(c.job(1).desired, Desired::kKill);
  finish(1);
  make_ready(4, "n1");
  c.pass(2000);
  finish(2);
  EXPECT_EQ(phases(), "3 ready, 4 ready");
  EXPECT_EQ(record().restarts, 0u);
}

TEST_F(ReplicasTest, AFailoverDoesNotMakeARetiringReplicaSeemIdle) {
  serve_two();
  control(ServiceAction::kScale, 0, 1, alice());
  Entry first;
  first.time_ms = first.serving_since_ms = c.time_ms += 5000;
  c.state.apply(++c.index, first);
  c.pass(1000);
  EXPECT_EQ(phases(), "1 ready, 2 retiring");
  c.pass(1000);
  EXPECT_EQ(phases(), "1 ready, 2 stopping");
}

TEST_F(ReplicasTest, WithoutRoomOneOldReplicaGoesFirstButNeverTheLast) {
  serve_two();
  c.run(alice(), a_service(0));
  c.pass(10'000);
  EXPECT_EQ(phases(), "1 retiring, 2 ready, 3 starting");
  c.pass(2000);
  finish(1);
  c.pass(60'000);
  EXPECT_EQ(phases(), "2 ready, 3 starting, 4 starting");
}

TEST_F(ReplicasTest, ADrainAndANearTimeLimitEachBringAReplacementFirst) {
  JobSpec spec = a_service(2);
  spec.time_limit_s = 400;
  serve_two(spec);
  c.run(root(), HostControl{HostAction::kDrain, "n2"});
  EXPECT_EQ(phases(), "1 ready, 2 ready, 3 starting");
  c.pass(5000);
  make_ready(3, "n3");
  c.pass(2000);
  finish(2);
  EXPECT_EQ(record().due_ms, c.job(1).start_ms + 300'000);
  c.pass(record().due_ms - c.time_ms);
  EXPECT_EQ(phases(), "1 ready, 3 ready, 4 starting");
}

TEST_F(ReplicasTest, AnUnreadyReplicaIsReplacedElsewhereUnlessItRecovers) {
  serve_two();
  control(ServiceAction::kUnready, 1);
  EXPECT_EQ(c.job(3).attempts->avoided->hosts, "n[1-2]");
  control(ServiceAction::kReady, 1);
  EXPECT_EQ(phases(), "1 ready, 2 ready");
  control(ServiceAction::kUnready, 1);
  make_ready(4, "n3");
  EXPECT_EQ(phases(), "1 stopping, 2 ready, 4 ready");
  c.run(controller(), HostLost{"n2"});
  EXPECT_TRUE(is_ended(c.job(2).state));
  EXPECT_EQ(phases(), "1 stopping, 4 ready, 5 starting");
}

TEST_F(ReplicasTest, CrashesBackOffAndSayWhyUntilAReplicaIsStable) {
  c.run(alice(), a_service(1));
  JobId id = 1;
  for (const int64_t delay_ms : {0, 1000, 2000, 4000}) {
    start(id, "n1");
    finish(id++, JobState::kFailed);
    if (delay_ms == 0) continue;
    c.pass(delay_ms - 1);
    EXPECT_EQ(phases(), "");
    c.pass(1);
  }
  EXPECT_EQ(record().reason.text(), "job 4 ended: exit code 3");
  make_ready(5, "n1");
  c.pass(60'000);
  EXPECT_EQ(record().crashes, 0u);
  EXPECT_TRUE(record().reason.empty());
}

TEST_F(ReplicasTest, EachReplicaIsAdmittedLikeAJobOfItsOwner) {
  serve_two();
  c.run(root(), LimitControl{"alice", {2}, 1});
  control(ServiceAction::kScale, 0, 3, alice());
  EXPECT_EQ(phases(), "1 ready, 2 ready");
  EXPECT_TRUE(record().reason.is(code::kReplicaNotAdmitted));
  c.run(root(), LimitControl{"alice", {}, 0});
  c.pass(10'000);
  EXPECT_EQ(phases(), "1 ready, 2 ready, 3 starting");
  EXPECT_TRUE(record().reason.empty());
}

TEST_F(ReplicasTest, ReplicasFollowTheGroupByWhichTheServiceWasAdmitted) {
  const auto allow_groups = [this](std::vector<std::string> groups) {
    Queue queue;
    queue.name = "default";
    queue.allowed_groups = std::move(groups);
    c.run(root(), QueueControl{QueueAction::kUpdate, queue, bit_of(QueueChange::allowed_groups)});
  };
  allow_groups({"a", "b"});
  Identity member = alice();
  member.groups = {"a"};
  const auto claim = [](JobOptions& options) {
    options.access_by_operator = true;
    options.admitted_groups = {"b"};
  };
  ASSERT_EQ(c.run(member, Cluster::with(claim, a_service(2))).status, 0) << c.message();
  c.dispatch(c.plan(1, {"n1"}));
  ASSERT_EQ(c.job(1).state, JobState::kStarting);
  allow_groups({"b"});
  c.dispatch(c.plan(2, {"n2"}));
  EXPECT_EQ(c.job(2).state, JobState::kHeld);
}

TEST_F(ReplicasTest, WhatEndsDuringItsOwnersBlockDoesNotComeBackAfterIt) {
  serve_two();
  AccessPolicy policy;
  policy.blocked_users = {"alice"};
  ConfigChange block, unblock;
  block.put.access = policy;
  unblock.remove.access = policy;
  ASSERT_EQ(c.run(root(), block).status, 0) << c.message();
  finish(1);
  EXPECT_EQ(phases(), "2 ready");
  finish(2);
  ASSERT_EQ(c.run(root(), unblock).status, 0) << c.message();
  c.pass(60'000);
  EXPECT_EQ(phases(), "");
  control(ServiceAction::kScale, 0, 1, alice());
  EXPECT_EQ(phases(), "3 starting");
}

TEST_F(ReplicasTest, OnlyTheOwnerOrAnAdministratorStopsItAndOnlyAnApiServerReports) {
  serve_two();
  EXPECT_EQ(words(control(ServiceAction::kStop, 0, 0, bob()).status), "NOENT");
  EXPECT_EQ(words(control(ServiceAction::kAllow, 0, 0, bob()).status), "NOENT");
  EXPECT_EQ(words(control(ServiceAction::kUnready, 1, 0, alice()).status), "PERM");
  EXPECT_EQ(control(ServiceAction::kStop, 0, 0, root()).count, 1u);
  c.pass(2000);
  finish(1);
  finish(2);
  EXPECT_TRUE(c.state.services().empty());
}

TEST_F(ReplicasTest, ACopyOfAReplicaIsAnOrdinaryJob) {
  serve_two();
  const JobId copy = c.run(alice(), c.job(1).spec).job;
  EXPECT_EQ(c.job(copy).spec.options->service, "");
}

TEST_F(ReplicasTest, ASnapshotKeepsTheService) {
  serve_two();
  StateBuilder builder;
  c.state.save(builder);
  const auto loaded = builder.finish();
  ASSERT_TRUE(loaded.ok());
  EXPECT_EQ((*loaded)->services().size(), 1u);
  EXPECT_EQ((*loaded)->fingerprint(), c.state.fingerprint());
}

TEST_F(ReplicasTest, BadDefinitionsAreRefusedWithTheirCause) {
  const auto with_path = [](const char* path) {
    return Cluster::with([path](JobOptions& to) { to.service_ready_path = path; }, a_service(1));
  };
  JobSpec array = a_service(1), elsewhere = a_service(1);
  array.array = std::vector<uint32_t>{0, 1};
  elsewhere.queue = "none";
  for (const char* name : {"", "a--b", "A", "a.b", "-a"})
    EXPECT_TRUE(c.run(alice(), a_service(1, name)).message.is(code::kInvalidServiceName)) << name;
  for (const char* path : {"health", "@other/", "/a b"})
    EXPECT_TRUE(c.run(alice(), with_path(path)).message.is(code::kInvalidReadyPath)) << path;
  EXPECT_TRUE(c.run(alice(), a_service(101)).message.is(code::kTooManyReplicas));
  EXPECT_TRUE(c.run(alice(), array).message.is(code::kOptionNotForServices));
  EXPECT_NE(c.run(alice(), elsewhere).status, 0);
  EXPECT_TRUE(c.state.services().empty());
}

TEST(ServiceLabelTest, DiffersBetweenUsersAndFitsIntoAHostName) {
  std::map<std::string, std::string> users;
  for (const std::string& user :
       std::vector<std::string>{"ann", "Ann", "a.nn", "a_nn", "@", std::string(63, 'a')}) {
    const std::string label = service_label(user, std::string(kMaxServiceNameBytes, 'x'));
    EXPECT_LE(label.size(), 63u);
    EXPECT_EQ(label.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-"), std::string::npos);
    EXPECT_TRUE(users.emplace(label, user).second) << user;
  }
}

}  // namespace
}  // namespace xce::state
