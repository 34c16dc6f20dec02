#include "controller/service/pacer.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <numeric>
#include <utility>
#include <vector>

#include "controller/service/testing/fake_replica.h"

namespace xce::service::testing {
namespace {

class Pacing : public ::testing::Test {
 protected:
  struct PausingReplica : FakeReplica {
    bool is_applying() const override { return is_paused; }
    void report_alarms(const std::vector<Alarm>& /*alarms*/) override { ++ticks; }
    bool is_paused = false;
    int ticks = 0;
  };

  Pacing() {
    replica_.later = [](const std::function<void()>& /*job*/) {};
  }

  // A standby answers each at once, with a refusal.
  void send_hellos(size_t count) {
    std::vector<Inbound> batch;
    for (size_t i = 0; i < count; ++i) {
      Request hello;
      hello.conn = ++last_conn_;
      hello.ask = OpCode::kHello;
      hello.who = who_;
      hello.flow = std::make_shared<push::Flow>();
      batch.emplace_back(std::move(hello));
    }
    pacer_.take(std::move(batch));
  }
  void send(ConnId conn, OpCode ask, Role role = Role::kUser) {
    Identity who = *who_;
    who.role = role;
    who.name = "w1";
    Request request;
    request.conn = conn;
    request.ask = ask;
    request.who = std::make_shared<const Identity>(std::move(who));
    request.flow = std::make_shared<push::Flow>();
    pacer_.take({std::move(request)});
  }
  void keep(const std::vector<Outgoing>& outgoing) {
    for (const Outgoing& each : outgoing)
      if (const auto* answer = std::get_if<Answer>(&each)) answered_.push_back(answer->conn);
  }
  static std::shared_ptr<const Identity> a_user() {
    Identity who;
    who.role = Role::kUser;
    who.user = "ann";
    return std::make_shared<const Identity>(std::move(who));
  }

  const std::shared_ptr<const Identity> who_ = a_user();
  ConnId last_conn_ = 0;
  int64_t passed_ms_ = 0;
  std::vector<ConnId> answered_;
  state::State state_;
  PausingReplica replica_;
  Service service_{{},
                   {[this] { return static_cast<uint64_t>(1'000'000 + passed_ms_) * 1000; },
                    [this] { return 1 + passed_ms_; }},
                   &state_,
                   &replica_,
                   [this](const std::vector<Outgoing>& outgoing) { keep(outgoing); }};
  Pacer pacer_{&service_, &replica_};
};

TEST_F(Pacing, RequestsAndTicksWaitForAPausedEntry) {
  send_hellos(1);
  replica_.is_paused = true;
  send_hellos(1);
  pacer_.tick();
  EXPECT_FALSE(pacer_.turn());
  EXPECT_TRUE(answered_.empty());
  EXPECT_EQ(replica_.ticks, 0);

  replica_.is_paused = false;
  send_hellos(1);
  pacer_.turn();
  EXPECT_EQ(answered_, (std::vector<ConnId>{1, 2, 3}));
  EXPECT_EQ(replica_.ticks, 1);
}

TEST_F(Pacing, APrimaryAnswersPingsAndRepeatedHellosDuringAPausedEntry) {
  state_.apply(1, {own_version(), 1, {}});  // requests wait for a first entry
  service_.role_changed(replica_.view);
  send(1, OpCode::kHello, Role::kApiserver);
  send(2, OpCode::kHello, Role::kWorker);
  send(3, OpCode::kHello);
  pacer_.turn();
  answered_.clear();

  send(1, OpCode::kHello, Role::kApiserver);  // just before the entry begins
  replica_.is_paused = true;
  send(3, OpCode::kClusterStatus);
  send(2, OpCode::kNop, Role::kWorker);
  send(2, OpCode::kHello, Role::kWorker);  // would renew leases
  send(4, OpCode::kHello);                 // a new connection
  pacer_.turn();
  EXPECT_EQ(answered_, (std::vector<ConnId>{1, 2}));
  send(3, OpCode::kNop);
  pacer_.turn();
  EXPECT_EQ(answered_, (std::vector<ConnId>{1, 2, 3}));

  answered_.clear();
  replica_.is_paused = false;
  pacer_.turn();
  EXPECT_THAT(answered_, ::testing::UnorderedElementsAre(3, 4));
}

TEST_F(Pacing, ANewPrimaryHoldsRequestsBrieflyDuringAReplay) {
  RoleInfo elected = replica_.view;
  elected.ready = false;
  service_.role_changed(elected);
  send(1, OpCode::kHello);
  passed_ms_ = 400;
  pacer_.turn();
  EXPECT_TRUE(answered_.empty());
  passed_ms_ = 600;
  pacer_.turn();
  EXPECT_EQ(answered_, std::vector<ConnId>{1});
}

TEST_F(Pacing, AStandbyAnswersNoPingDuringAPausedEntry) {
  send(1, OpCode::kHello);
  pacer_.turn();
  answered_.clear();
  replica_.is_paused = true;
  send(1, OpCode::kNop);
  pacer_.turn();
  EXPECT_TRUE(answered_.empty());
}

TEST_F(Pacing, AnotherControllerConnectsDuringAPausedEntry) {
  replica_.is_paused = true;
  pacer_.take({Closed{1}, PeerConnection{}, Closed{2}});
  EXPECT_EQ(replica_.adopted, 1U);
}

TEST_F(Pacing, ABurstIsTakenInSeveralTurnsAndInOrder) {
  send_hellos(2 * kMaxInboundPerTurn + 1);
  send_hellos(1);
  EXPECT_TRUE(pacer_.turn());
  EXPECT_EQ(answered_.size(), kMaxInboundPerTurn);
  EXPECT_TRUE(pacer_.turn());
  EXPECT_FALSE(pacer_.turn());
  std::vector<ConnId> all(last_conn_);
  std::iota(all.begin(), all.end(), 1);
  EXPECT_EQ(answered_, all);
}

}  // namespace
}  // namespace xce::service::testing
