// What the service does for connections with the credential of a pool's host.
#include "controller/service/access/host_credentials.h"

#include <gtest/gtest.h>

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "controller/client_port/certificate.h"
#include "controller/service/testing/fake_replica.h"
#include "model/configuration/pool_rules.h"
#include "xce/errnox.h"

namespace xce::service::testing {
namespace {

using What = decltype(Request::what);

constexpr char kUsed[] = "host_credential_used", kObsolete[] = "host_credential_obsolete";

class HostCredentials : public ::testing::Test {
 protected:
  void SetUp() override {
    replica_.later = [this](std::function<void()> job) { later_.push_back(std::move(job)); };
    replica_.apply = [this](Index index, std::string_view entry) { service_.apply(index, entry); };
    service_.role_changed(replica_.view);
    // A new primary stops no host before its worker could have joined.
    for (int s = 0; s < 30; ++s) pass(1000);
    root_ = connect({Role::kUser, "root", true, 0, 0});
    scheduler_ = connect({Role::kScheduler, "s"});
    const Answer joined = call(scheduler_, OpCode::kJoin, Op(Join{Role::kScheduler}));
    ASSERT_EQ(joined.status, 0) << joined.message.text();
    epoch_ = std::get<Joined>(joined.body).epoch;
    Pool pool{"p", "scripts", {}, "n1", /*cpus=*/1};
    pool.max_hosts = 1;
    PolicyControl control;
    control.policy.kind = PolicyKind::kPool;
    control.policy.pool = pool;
    ASSERT_EQ(call(root_, OpCode::kPolicyCtrl, Op(control)).message.text(), "");
    const Answer listed = call(root_, OpCode::kPolicyList, {});
    pool_ = std::get<std::vector<Policy>>(listed.body).at(0).pool.get();
    change(InstanceAction::kStart, "first");
  }

  // ---- the service

  void settle() {
    for (bool more = true; more;) {
      more = service_.turn() || !later_.empty();
      for (const auto& job : std::exchange(later_, {})) job();
    }
  }
  void pass(uint64_t ms) {
    now_ms_ += ms;
    service_.tick();
    settle();
  }
  void leave(const std::vector<Outgoing>& outgoing) {
    for (const Outgoing& each : outgoing) {
      if (const auto* answer = std::get_if<Answer>(&each)) answers_[answer->seq] = *answer;
      if (const auto* close = std::get_if<CloseConn>(&each)) closed_.insert(close->conn);
      if (const auto* delivery = std::get_if<push::Delivery>(&each))
        pushed_.insert(delivery->to.begin(), delivery->to.end());
    }
  }
  void set_role(const RoleInfo& role) {
    replica_.view = role;
    service_.role_changed(role);
  }

  // ---- clients

  ConnId connect(const net::CertIdentity& certificate, What hello = {}) {
    Identity who;
    who.role = certificate.role;
    if (who.role != Role::kUser) who.name = certificate.name;
    EXPECT_EQ(apply_certificate(certificate, &who).text(), "");
    const ConnId conn = clients_.size() + 1;
    clients_[conn] = std::make_shared<const Identity>(who);
    call(conn, OpCode::kHello, std::move(hello));
    return conn;
  }
  // Returns the request's number.
  uint64_t send(ConnId conn, OpCode ask, What what, bool stale_ok = false) {
    Request request;
    request.conn = conn;
    request.seq = request.op_seq = request.lowest_unanswered = ++seq_;
    request.client = {1, conn};
    request.session_start_index = state_.applied();
    request.ask = ask;
    request.what = std::move(what);
    request.stale_ok = stale_ok;
    request.who = clients_.at(conn);
    request.flow = std::make_shared<push::Flow>();
    service_.take({std::move(request)});
    settle();
    return seq_;
  }
  Answer call(ConnId conn, OpCode ask, What what, bool stale_ok = false) {
    return answers_.at(send(conn, ask, std::move(what), stale_ok));
  }

  // ---- the pool and its host

  std::string key(const std::string& instance) const { return key_prefix_of(pool_) + instance; }
  Op control(InstanceAction action, const std::string& instance) const {
    return PoolControl{epoch_, {{action, "n1", "p", key(instance), "", 0, provider_hash(pool_)}}};
  }
  void change(InstanceAction action, const std::string& instance) {
    const Answer answer = call(scheduler_, OpCode::kPoolCtrl, control(action, instance));
    ASSERT_EQ(std::get<std::vector<int32_t>>(answer.body), std::vector<int32_t>{0});
  }
  void replace_instance() {
    change(InstanceAction::kStop, "first");
    change(InstanceAction::kGone, "first");
    change(InstanceAction::kStart, "second");
  }
  ConnId worker(const std::string& instance, const std::string& host_key) {
    return connect({Role::kWorker, "n1", false, 0, 0, Role::kNone, "", key(instance), host_key});
  }
  ConnId user(const std::string& instance, const std::string& host_key) {
    return connect({Role::kUser, "ann", true, 7, 7, Role::kWorker, "n1", key(instance), host_key});
  }
  static Op join_request() {
    Join join{Role::kWorker};
    join.host.cpus = 1;
    join.instance = 7;
    return join;
  }
  static Op submission() {
    JobBody body;
    body.script = "#!/bin/sh\n";
    JobSpec spec;
    spec.cpus = 1;
    spec.body = std::make_shared<const JobBody>(std::move(body));
    return spec;
  }
  std::string join(ConnId conn) { return call(conn, OpCode::kJoin, join_request()).message.code(); }
  ConnId joined_worker() {
    const ConnId conn = worker("first", "real");
    EXPECT_EQ(join(conn), "");
    return conn;
  }
  // The codes with which all kinds of request but a join are answered.
  std::set<std::string> refusals(ConnId conn) {
    std::vector<std::pair<OpCode, What>> requests = {{OpCode::kJobList, JobFilter()},
                                                     {OpCode::kWorkerList, {}},
                                                     {OpCode::kClusterStatus, {}},
                                                     {OpCode::kClusterConf, {}},
                                                     {OpCode::kSubscribe, Subscription()}};
    if (clients_.at(conn)->role == Role::kWorker)
      requests.emplace_back(OpCode::kPoolCtrl, control(InstanceAction::kNotice, "first"));
    else
      requests.emplace_back(OpCode::kJobSubmit, submission());
    std::set<std::string> codes;
    for (const auto& [ask, what] : requests)
      for (const bool stale_ok : {false, true})
        codes.insert(call(conn, ask, what, stale_ok).message.code());
    return codes;
  }
  static std::set<std::string> only(const char* code) { return {code}; }
  const Host& host() const { return state_.hosts().at("n1"); }

  static ServiceOptions options() {
    ServiceOptions options;
    options.login_hosts = HostNames::parse("n1").value();
    return options;
  }

  uint64_t now_ms_ = 1'000'000, seq_ = 0, epoch_ = 0;
  state::State state_;
  FakeReplica replica_;
  std::deque<std::function<void()>> later_;
  std::map<ConnId, std::shared_ptr<const Identity>> clients_;
  std::map<uint64_t, Answer> answers_;
  std::set<ConnId> closed_, pushed_;
  Service service_{options(),
                   {[this] { return now_ms_ * 1000; },
                    [this] { return static_cast<int64_t>(1'800'000'000'000 + now_ms_); }},
                   &state_,
                   &replica_,
                   [this](const std::vector<Outgoing>& outgoing) { leave(outgoing); }};
  ConnId root_ = 0, scheduler_ = 0;
  Pool pool_;
};

TEST_F(HostCredentials, BeforeTheFirstJoinNothingElseIsServed) {
  const ConnId real = worker("first", "real"), ann = user("first", "real");
  EXPECT_EQ(refusals(real), only("host_not_running"));
  EXPECT_EQ(refusals(ann), only("host_not_running"));
  EXPECT_EQ(join(ann), "host_not_running");
  EXPECT_EQ(join(real), "");
  EXPECT_EQ(refusals(ann), only(""));
  EXPECT_EQ(refusals(real), only(""));
}

TEST_F(HostCredentials, AUsedOneGetsNothingAndLeavesTheWorkerAlone) {
  const ConnId real = joined_worker(), copy = worker("first", "copy");
  const size_t proposals = replica_.proposals;
  EXPECT_EQ(join(copy), kUsed);
  EXPECT_EQ(refusals(copy), only(kUsed));
  EXPECT_EQ(refusals(user("first", "copy")), only(kUsed));
  EXPECT_EQ(replica_.proposals, proposals);
  const auto hello = std::get<HelloReply>(call(copy, OpCode::kHello, {}).body);
  EXPECT_FALSE(hello.joined || hello.host_known || hello.lease_ms != 0);
  EXPECT_TRUE(std::get<HelloReply>(call(real, OpCode::kHello, {}).body).joined);
  EXPECT_EQ(closed_.count(real) + pushed_.count(copy), 0U);
}

TEST_F(HostCredentials, AUsedOneNeitherReplacesASilentWorkerNorKeepsItsHostUp) {
  const ConnId real = joined_worker(), copy = worker("first", "copy");
  now_ms_ += options().host_grace_ms + 1;
  EXPECT_EQ(join(copy), kUsed);
  EXPECT_EQ(closed_.count(real), 0U);
  for (int i = 0; i < 10; ++i) {
    call(copy, OpCode::kHello, {});
    send(copy, OpCode::kHeartbeat, {});
    pass(options().host_grace_ms / 4);
  }
  EXPECT_GE(host().state, HostState::kUnreachable);
  EXPECT_EQ(join(worker("first", "real")), "");
}

TEST_F(HostCredentials, OfTwoFirstJoinsInFlightOnlyOneSucceeds) {
  const ConnId real = worker("first", "real"), copy = worker("first", "copy");
  replica_.automatic = false;
  const uint64_t first = send(real, OpCode::kJoin, join_request());
  const uint64_t second = send(copy, OpCode::kJoin, join_request());
  replica_.automatic = true;
  replica_.commit();
  settle();
  EXPECT_EQ(answers_.at(first).status, 0);
  EXPECT_EQ(answers_.at(second).message.code(), kUsed);
  EXPECT_TRUE(std::get<HelloReply>(call(real, OpCode::kHello, {}).body).joined);
}

TEST_F(HostCredentials, TheEndOfTheInstanceEndsItsAccessAndSubscriptions) {
  const ConnId old = joined_worker(), ann = user("first", "real");
  ASSERT_EQ(call(ann, OpCode::kSubscribe, Subscription()).status, 0);
  replace_instance();
  EXPECT_EQ(closed_, (std::set<ConnId>{old, ann}));
  EXPECT_EQ(join(old), kObsolete);
  EXPECT_EQ(refusals(old), only(kObsolete));
  EXPECT_EQ(refusals(ann), only(kObsolete));
  EXPECT_EQ(join(worker("second", "next")), "");
}

TEST_F(HostCredentials, AReadThatWaitsForItsBarrierIsCheckedAgain) {
  const ConnId old = joined_worker();
  replica_.automatic = false;
  const uint64_t read = send(old, OpCode::kWorkerList, {});
  replica_.automatic = true;
  replace_instance();
  replica_.pass_barriers(true);
  settle();
  EXPECT_EQ(answers_.at(read).message.code(), kObsolete);
}

TEST_F(HostCredentials, AControllerThatMayBeBehindDoesNotRefuseForGood) {
  const ConnId early = worker("second", "next");
  for (const RoleInfo& role :
       {RoleInfo{NodeRole::kFollower, 5, 2, false}, RoleInfo{NodeRole::kLeader, 6, 1, false}}) {
    set_role(role);
    now_ms_ += 1000;  // a new primary lets requests wait at first
    const int status = role.role == NodeRole::kFollower ? E_XCE_REDIRECT : E_XCE_NOT_READY;
    EXPECT_EQ(call(early, OpCode::kJoin, join_request()).status, status);
    EXPECT_EQ(call(early, OpCode::kWorkerList, {}, /*stale_ok=*/true).status, status);
  }
  set_role({NodeRole::kLeader, 6, 1, true});
  replica_.automatic = false;
  const uint64_t at_deposed = send(early, OpCode::kJoin, join_request());
  EXPECT_EQ(answers_.count(at_deposed), 0U);
  set_role({NodeRole::kFollower, 7, 2, false});
  replica_.pass_barriers(false);
  settle();
  EXPECT_EQ(answers_.at(at_deposed).message.code(), "primary_role_lost");
}

// Such a worker has seen a later term, so this primary has outdated data.
TEST_F(HostCredentials, AHostIsNotStoppedWhileItsWorkerOnlySaysHello) {
  const auto stop = [this] {
    return call(scheduler_, OpCode::kPoolCtrl, control(InstanceAction::kStop, "first"));
  };
  for (int s = 0; s < 10; ++s, pass(1000)) worker("first", "real");
  for (int s = 0; s < 30; ++s) pass(1000);
  EXPECT_EQ(stop().message.code(), "worker_does_not_join");
  ASSERT_EQ(service_.alarms()->list().size(), 1U);
  EXPECT_EQ(service_.alarms()->list()[0].message.code(), "worker_does_not_join");

  for (int s = 0; s < 31; ++s) pass(1000);
  EXPECT_EQ(stop().message.code(), "");
  EXPECT_TRUE(service_.alarms()->list().empty());
}

TEST_F(HostCredentials, AJoinIsServedIfItsInstanceAppearsBeforeTheBarrier) {
  const ConnId early = worker("second", "next");
  replica_.automatic = false;
  const uint64_t request = send(early, OpCode::kJoin, join_request());
  replica_.automatic = true;
  replace_instance();
  replica_.pass_barriers(true);
  settle();
  EXPECT_EQ(answers_.at(request).message.text(), "");
  EXPECT_EQ(host().instance_of_pool->host_key, "next");
}

TEST_F(HostCredentials, ARevocationInTheLogClosesAndRefusesTheConnectionsOfItsCertificate) {
  net::CertIdentity certificate{Role::kWorker, "n7"};
  certificate.serial = "A1";
  const ConnId idle = connect(certificate);
  const CertificateRecord revoked{"A1", Role::kWorker, "n7", "", "", 0, 1};
  ASSERT_EQ(call(root_, OpCode::kCertificateCtrl, Op(CertificateControl{{revoked}})).status, 0);
  pass(10);
  EXPECT_EQ(closed_, std::set<ConnId>{idle});
  const ConnId later = connect(certificate);
  EXPECT_EQ(answers_.at(seq_).message.code(), "certificate_was_revoked");
  EXPECT_EQ(closed_.count(later), 1U);
  const Answer listed = call(root_, OpCode::kCertificateList, {});
  EXPECT_EQ(std::get<std::vector<CertificateRecord>>(listed.body).at(0).name, "n7");
}

TEST_F(HostCredentials, ARevokedTokenClosesAndRefusesTheConnectionsOfItsCertificates) {
  const net::CertIdentity ann{Role::kUser, "ann", true, 7, 7, Role::kApiserver, "api"};
  ApiToken token;
  token.user = "ann";
  token.id = "01";
  const ConnId idle = connect(ann, token);
  EXPECT_EQ(answers_.at(seq_).status, 0);
  const TokenControl revocation{TokenAction::kRevokeAll, token};
  ASSERT_EQ(call(root_, OpCode::kTokenCtrl, Op(revocation)).status, 0);
  pass(10);
  EXPECT_EQ(closed_, std::set<ConnId>{idle});
  const ConnId later = connect(ann, token);
  EXPECT_EQ(answers_.at(seq_).message.code(), "token_was_revoked");
  EXPECT_EQ(closed_.count(later), 1U);
  token.issued_ms = INT64_MAX / 2;
  EXPECT_EQ(closed_.count(connect(ann, token)), 0U);
}

}  // namespace
}  // namespace xce::service::testing
