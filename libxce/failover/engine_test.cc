// The engine alone: a driver in a few lines, whose network does what the test says. What no test
// thought of is looked for by engine_random_test.cc.
#include "libxce/failover/engine.h"

#include <algorithm>
#include <cerrno>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"

namespace xce::client {
namespace {

Engine::Settings settings_of(std::vector<Address> candidates, FailoverConfig retry = {}) {
  Engine::Settings settings;
  settings.candidates = std::move(candidates);
  settings.retry = retry;
  settings.random = [] { return 0.5; };
  return settings;
}

class Driver {
 public:
  explicit Driver(Engine::Settings settings = settings_of({{"a", 1}, {"b", 2}, {"c", 3}}))
      : engine_(std::move(settings)) {}

  CallId call(Category category, int64_t deadline_ms = 10000) {
    return call(NewCall{category, now_, now_ + deadline_ms});
  }
  CallId call(const NewCall& what) {
    const CallId id = engine_.begin(what, now_);
    look();
    return id;
  }
  void pass(int64_t ms) {
    for (const int64_t until = now_ + ms; now_ < until;) {
      now_ = std::min(until, std::max(now_ + 1, engine_.next_tick_ms()));
      engine_.tick(now_);
      look();
    }
  }
  void reply(ConnectionId connection, uint64_t seq, int status = 0, Address redirect = {}) {
    ReplyHeader header;
    header.seq = seq;
    header.status = status;
    header.term = term_;
    header.applied = applied_;
    header.redirect = std::move(redirect);
    header.members = members_;
    header.spread_ms = spread_ms_;
    header.cluster_id = cluster_id_;
    header.release = older_release_;
    header.is_older = !older_release_.empty();
    for (const Dial& dial : dialled_)
      if (dial.connection == connection) header.node = dial.to.port;
    engine_.received(connection, header, now_);
    look();
  }
  void close(ConnectionId connection, int error = ECONNRESET) {
    engine_.closed(connection, error, now_);
    look();
  }
  void hook_done(bool ok = true) {
    engine_.hook_done(ok, now_);
    look();
  }
  void stop() {
    engine_.stop(now_);
    look();
  }
  // The newest connection that was dialled becomes that to the primary.
  ConnectionId connect() {
    const ConnectionId id = dialled_.back().connection;
    reply(id, kHelloSeq);
    hook_done();
    return id;
  }
  // Until the call is over, `answer` takes each new connection; how many there were.
  template <typename Answer>
  int until_over(CallId id, Answer answer) {
    int taken = 0;
    for (size_t next = dialled_.size() - 1; result_of(id) == nullptr && taken < 1000;) {
      if (next == dialled_.size()) {
        pass(1);
        continue;
      }
      const Dial dial = dialled_[next++];
      ++taken;
      answer(dial);
    }
    return taken;
  }
  const CallResult* result_of(CallId id) const {
    for (const EndCall& each : ended_)
      if (each.call == id) return &each.result;
    return nullptr;
  }
  std::string dialled() const {  // the hosts, in order
    std::string hosts;
    for (const Dial& each : dialled_) hosts += each.to.host;
    return hosts;
  }
  bool hung_up(ConnectionId id) const {
    return std::find(hung_up_.begin(), hung_up_.end(), id) != hung_up_.end();
  }

  Engine engine_;
  int64_t now_ = 1000;
  uint64_t term_ = 3, applied_ = 7, cluster_id_ = 0;
  int64_t spread_ms_ = 0;
  std::string older_release_;
  std::vector<Address> members_;
  std::vector<Dial> dialled_;
  std::vector<Send> sent_;
  std::vector<EndCall> ended_;
  std::vector<RunHook> hooks_;
  std::vector<ConnectionId> greeted_, hung_up_;
  std::vector<std::string> log_;
  int pings_ = 0, losses_ = 0;

 private:
  void look() {
    for (Effect& effect : engine_.take_effects())
      std::visit([this](auto& each) { note(each); }, effect);
  }
  void note(const Dial& each) { dialled_.push_back(each); }
  void note(const Greet& each) { greeted_.push_back(each.connection); }
  void note(const HangUp& each) { hung_up_.push_back(each.connection); }
  void note(const Send& each) { sent_.push_back(each); }
  void note(const Ping&) { ++pings_; }
  void note(const RunHook& each) { hooks_.push_back(each); }
  void note(const EndCall& each) { ended_.push_back(each); }
  void note(const TellLoss&) { ++losses_; }
  void note(const LogLine& each) { log_.push_back(each.text); }
};

class EngineTest : public testing::Test, protected Driver {};

TEST_F(EngineTest, AWorkerOfALargeClusterIsPatientAndWaitsForItsTurn) {
  spread_ms_ = 4000;
  call(Category::kRead);
  const ConnectionId primary = connect();
  pass(1200);
  EXPECT_EQ(dialled(), "a") << "a primary that is slow does not send thousands to the others";
  close(primary);
  pass(1999);
  EXPECT_EQ(dialled(), "a");
  pass(1);
  EXPECT_EQ(dialled(), "ab");
}

TEST_F(EngineTest, AfterHangingUpOnlyTheNextCallDialsThePrimary) {
  call(Category::kConnect);
  reply(dialled_.back().connection, kHelloSeq, E_XCE_REDIRECT, {"c", 3});
  const ConnectionId primary = connect();
  engine_.watch_idle();
  call(Category::kRead);
  call(Category::kHangUp);
  EXPECT_FALSE(hung_up(primary)) << "a call still uses it";
  reply(primary, sent_.back().envelope.seq);
  EXPECT_EQ(result_of(call(Category::kHangUp))->status, 0);
  EXPECT_TRUE(hung_up(primary));
  pass(600'000);
  EXPECT_EQ(dialled(), "ac");
  call(Category::kRead);
  EXPECT_EQ(dialled(), "acc");
}

// ---- spare connections --------------------------------------------------------------------------

TEST_F(EngineTest, OtherClientsKeepNoSpareConnections) {
  call(Category::kConnect);
  connect();
  pass(600'000);
  EXPECT_EQ(dialled(), "a");
}

// A worker with the primary a. It dials a missing spare after 8 s, and its turn comes after 2 s.
class SparesTest : public EngineTest {
 protected:
  static constexpr int64_t kDialDelayMs = 8000, kTurnMs = 2000;

  SparesTest() {
    spread_ms_ = 4000;
    cluster_id_ = 1;
    call(Category::kConnect);
    a_ = connect();
  }
  void open_spares() {
    pass(kDialDelayMs - 1);
    ASSERT_EQ(dialled(), "a");
    pass(1);
    ASSERT_EQ(dialled(), "abc");
    b_ = dialled_[1].connection;
    c_ = dialled_[2].connection;
    for (const ConnectionId id : {b_, c_}) reply(id, kHelloSeq, E_XCE_REDIRECT, {"a", 1});
    ASSERT_EQ(engine_.ready_spares(), 2u);
  }
  void announce(ConnectionId id) {
    ++term_;
    reply(id, kHelloSeq);
  }

  ConnectionId a_ = 0, b_ = 0, c_ = 0;
};

TEST_F(SparesTest, AreOnlyPingedWhileThePrimaryServes) {
  open_spares();
  pass(60'000);
  EXPECT_EQ(pings_, 2);
  reply(b_, kPingSeq, E_XCE_REDIRECT, {"a", 1});
  EXPECT_EQ(dialled(), "abc");
  EXPECT_TRUE(greeted_.empty()) << "a standby counts repeated hellos as hosts that are cut off";
  EXPECT_TRUE(hung_up_.empty());
}

TEST_F(SparesTest, AnAnnouncementEndsTheWaitAndResendsTheWrite) {
  open_spares();
  const CallId write = call(Category::kWrite);
  close(a_);
  announce(c_);
  hook_done();
  EXPECT_EQ(engine_.primary(), "c:3");
  EXPECT_EQ(engine_.generation(), 2u);
  ASSERT_EQ(sent_.size(), 2u);
  EXPECT_EQ(sent_[1].connection, c_);
  EXPECT_TRUE(sent_[1].envelope.resent);
  reply(c_, sent_[1].envelope.seq);
  EXPECT_EQ(result_of(write)->status, 0);
  EXPECT_EQ(dialled(), "abc");
  pass(kDialDelayMs);
  EXPECT_EQ(dialled(), "abca") << "the old primary gets a spare, and b keeps its own";
}

TEST_F(SparesTest, AnAnnouncementReplacesASilentPrimary) {
  open_spares();
  announce(b_);
  EXPECT_TRUE(hung_up(a_));
  EXPECT_EQ(losses_, 1);
  call(Category::kRead);
  hook_done();
  EXPECT_EQ(engine_.primary_connection(), b_);
  EXPECT_EQ(dialled(), "abc");
}

TEST_F(SparesTest, AnAnnouncementOfAnOldTermOrAnotherClusterIsIgnored) {
  open_spares();
  --term_;
  reply(b_, kHelloSeq);
  term_ = 100;
  cluster_id_ = 2;
  reply(c_, kHelloSeq);
  EXPECT_EQ(engine_.primary_connection(), a_);
  EXPECT_TRUE(hung_up(c_));
}

TEST_F(SparesTest, AnAnnouncementIsForgottenWithItsConnection) {
  open_spares();
  announce(b_);
  close(b_);
  call(Category::kRead);
  EXPECT_TRUE(hooks_.size() == 1 && !engine_.is_spare(b_));
}

TEST_F(SparesTest, FindAPrimaryOfAnOlderReleaseThatAnnouncesNothing) {
  open_spares();
  call(Category::kRead);
  close(a_);
  pass(kTurnMs - 1);
  EXPECT_TRUE(greeted_.empty());
  pass(1);
  reply(b_, kHelloSeq, E_XCE_REDIRECT, {"c", 3});
  announce(c_);
  hook_done();
  EXPECT_EQ(greeted_, (std::vector<ConnectionId>{b_, c_}));
  EXPECT_EQ(engine_.primary_connection(), c_);
  EXPECT_EQ(dialled(), "abc");
  EXPECT_FALSE(hung_up(b_));
}

TEST_F(SparesTest, ASearchKeepsItsConnectionsToStandbys) {
  call(Category::kRead);
  close(a_);
  pass(kTurnMs);
  const ConnectionId b = dialled_.back().connection;
  reply(b, kHelloSeq, E_XCE_REDIRECT, {"c", 3});
  connect();
  EXPECT_EQ(engine_.ready_spares(), 1u);
  EXPECT_FALSE(hung_up(b));
}

TEST_F(SparesTest, OneThatStaysSilentInASearchIsReplaced) {
  open_spares();
  call(Category::kRead, 60'000);
  close(a_);
  pass(kTurnMs + 3000);
  EXPECT_TRUE(hung_up(b_));
  EXPECT_FALSE(engine_.is_spare(b_));
}

TEST_F(SparesTest, NoneIsDialedWithoutAPrimary) {
  close(a_);
  pass(10 * kDialDelayMs);
  EXPECT_EQ(dialled(), "a");
}

TEST_F(SparesTest, ALostOneIsDialedAgainAndARefusedOneMuchLater) {
  pass(kDialDelayMs);
  close(dialled_[1].connection, ECONNREFUSED);
  reply(dialled_[2].connection, kHelloSeq, E_XCE_BUSY);
  pass(kDialDelayMs);
  ASSERT_EQ(dialled(), "abcb");
  reply(dialled_.back().connection, kHelloSeq, E_XCE_NOMASTER);
  pass(9 * kDialDelayMs - 1);
  EXPECT_EQ(dialled(), "abcb");
  pass(1);
  EXPECT_EQ(dialled(), "abcbc");
}

TEST_F(SparesTest, FollowTheMembersAndSkipASecondAddressOfAController) {
  open_spares();
  members_ = {{"A", 1}, {"B", 2}, {"d", 4}};
  reply(a_, kHelloSeq);
  pass(kDialDelayMs);
  ASSERT_EQ(dialled(), "abcABd");
  reply(dialled_[3].connection, kHelloSeq);
  for (const int i : {4, 5}) reply(dialled_[i].connection, kHelloSeq, E_XCE_REDIRECT, {"A", 1});
  EXPECT_EQ(hung_up_, (std::vector<ConnectionId>{dialled_[3].connection, dialled_[4].connection}));
  pass(100 * kDialDelayMs);
  EXPECT_EQ(dialled(), "abcABd");
  members_.pop_back();
  reply(a_, kHelloSeq);
  EXPECT_TRUE(hung_up(dialled_[5].connection));
  EXPECT_EQ(engine_.ready_spares(), 2u);
}

// ---- writes: once, and their callers are told the truth -----------------------------------------

TEST_F(EngineTest, AWriteWhoseTimeIsUpBeforeItWasSentNeverIs) {
  const CallId late = call(Category::kWrite, 100), other = call(Category::kWrite);
  pass(150);
  ASSERT_NE(result_of(late), nullptr);
  EXPECT_EQ(result_of(late)->status, -E_XCE_NOT_READY);
  EXPECT_EQ(result_of(late)->outcome, XCE_NOT_APPLIED);
  connect();
  ASSERT_EQ(sent_.size(), 1u);
  EXPECT_EQ(sent_[0].call, other);
}

// The hook runs on the thread of a call, which returns only afterwards.
TEST_F(EngineTest, AWriteWhoseTimeIsUpWhileItsThreadRunsTheHookIsNotSent) {
  const CallId id = call(Category::kWrite, 100);
  reply(dialled_.back().connection, kHelloSeq);
  pass(500);
  EXPECT_EQ(result_of(id), nullptr);
  hook_done();
  ASSERT_NE(result_of(id), nullptr);
  EXPECT_EQ(result_of(id)->status, -E_XCE_NOT_READY);
  EXPECT_EQ(result_of(id)->outcome, XCE_NOT_APPLIED);
  EXPECT_TRUE(sent_.empty());
  call(Category::kWrite);
  EXPECT_EQ(sent_.size(), 1u) << "the connection is good";
}

TEST_F(EngineTest, AWriteWhoseTimeIsUpAfterItWasSentMayBeApplied) {
  const CallId id = call(Category::kWrite, 100);
  connect();
  ASSERT_EQ(sent_.size(), 1u);
  pass(150);
  ASSERT_NE(result_of(id), nullptr);
  EXPECT_EQ(result_of(id)->status, -E_XCE_NOT_READY);
  EXPECT_EQ(result_of(id)->outcome, XCE_OUTCOME_MAYBE);
}

TEST_F(EngineTest, ATimeoutWithoutAFailedAttemptIsNotBlamedOnTheControllers) {
  const std::string cause = "; this process, the network or a controller may be slow";
  call(Category::kRead, 100);
  reply(dialled_.back().connection, kHelloSeq);
  pass(500);
  hook_done();
  call(Category::kRead, 100);
  pass(100);
  EXPECT_EQ(log_, (std::vector<std::string>{
                      "gave up after 500 ms: the request could not be sent in that time" + cause,
                      "gave up after 100 ms: the request was sent, but no reply was read" + cause}));
}

// A refusal by the state machine is the result of every attempt. One by the gateway is not.
TEST_F(EngineTest, ARefusalOfAResentWriteSettlesItOnlyIfItComesFromTheStateMachine) {
  for (const int status :
       {E_XCE_BUSY, E_XCE_AUTH, E_XCE_PERM, E_XCE_NOENT, E_XCE_INVALID, E_XCE_DUP_JOB}) {
    Driver client;
    const CallId id = client.call(Category::kWrite);
    client.close(client.connect());
    const ConnectionId second = client.connect();
    client.reply(second, client.sent_.back().envelope.seq, status);
    const CallResult* const result = client.result_of(id);
    ASSERT_NE(result, nullptr);
    const bool unknown = status == E_XCE_BUSY || status == E_XCE_AUTH || status == E_XCE_PERM;
    EXPECT_EQ(result->outcome, unknown ? XCE_OUTCOME_MAYBE : XCE_NOT_APPLIED) << status;
    EXPECT_EQ(result->message.text().find("may have been applied") != std::string::npos, unknown)
        << result->message;
  }
}

TEST_F(EngineTest, AWriteThatIsTooNewForTheNextPrimaryIsNotSentAgain) {
  NewCall what{Category::kWrite, now_, now_ + 10000};
  what.check_older = [](const std::string& release) { return CodedText("too new for " + release); };
  const CallId id = call(what);
  close(connect());
  older_release_ = "0.7.1";
  connect();
  EXPECT_EQ(sent_.size(), 1u);
  ASSERT_NE(result_of(id), nullptr);
  EXPECT_EQ(result_of(id)->status, -E_XCE_INVALID);
  EXPECT_EQ(result_of(id)->message.text(),
            "too new for 0.7.1; an earlier attempt may have been applied");
}

TEST_F(EngineTest, WhatWasInFlightIsSentAgainUnderItsNumber) {
  const CallId first = call(Category::kWrite), second = call(Category::kWrite);
  const ConnectionId old = connect();
  reply(old, sent_[0].envelope.seq);
  ASSERT_NE(result_of(first), nullptr);
  close(old);
  EXPECT_EQ(losses_, 1);
  EXPECT_EQ(sent_.size(), 2u) << "there is no connection";
  applied_ = 900;
  const ConnectionId next = connect();
  ASSERT_EQ(sent_.size(), 3u);
  EXPECT_EQ(sent_[2].connection, next);
  EXPECT_EQ(sent_[2].call, second);
  EXPECT_EQ(sent_[2].envelope.op_seq, sent_[1].envelope.op_seq);
  EXPECT_EQ(sent_[2].envelope.session_start_index, sent_[1].envelope.session_start_index);
  EXPECT_NE(sent_[2].envelope.seq, sent_[1].envelope.seq);
  EXPECT_FALSE(sent_[1].envelope.resent);
  EXPECT_TRUE(sent_[2].envelope.resent);
  reply(next, sent_[1].envelope.seq);
  EXPECT_EQ(result_of(second), nullptr) << "that reply is of no request on this connection";
  reply(old, sent_[2].envelope.seq);
  EXPECT_EQ(result_of(second), nullptr) << "that connection is over";
  reply(next, sent_[2].envelope.seq);
  ASSERT_NE(result_of(second), nullptr);
  EXPECT_EQ(result_of(second)->status, 0);
}

// What comes late from a connection that was left touches neither calls nor the new connection.
TEST_F(EngineTest, NothingLateOfAnOldConnectionCounts) {
  const CallId first = call(Category::kWrite);
  const ConnectionId old = connect();
  reply(old, sent_[0].envelope.seq, E_XCE_STANDBY);
  EXPECT_TRUE(hung_up(old));
  EXPECT_EQ(losses_, 1);
  const ConnectionId next = connect();
  ASSERT_EQ(sent_.size(), 2u);
  EXPECT_FALSE(sent_[1].envelope.resent) << "a standby has not applied it";
  reply(old, sent_[0].envelope.seq);
  reply(old, kHelloSeq, E_XCE_STANDBY);
  close(old);
  EXPECT_EQ(result_of(first), nullptr);
  EXPECT_EQ(engine_.primary_connection(), next);
  EXPECT_EQ(engine_.generation(), 2u);
  reply(next, sent_[1].envelope.seq);
  EXPECT_EQ(result_of(first)->status, 0);
  // The answer to a call that was given up comes while the next one waits.
  const CallId late = call(Category::kRead, 50);
  pass(60);
  const CallId other = call(Category::kRead);
  reply(next, sent_[2].envelope.seq);
  EXPECT_EQ(result_of(late)->status, -E_XCE_NOT_READY);
  EXPECT_EQ(result_of(other), nullptr);
}

TEST_F(EngineTest, NoMoreWritesAreUnansweredThanTheClusterRemembers) {
  call(Category::kConnect);
  const ConnectionId connection = connect();
  for (int i = 0; i < XCE_DEDUP_WINDOW; ++i) call(Category::kWrite);
  const CallId held = call(Category::kWrite), hopeless = call(Category::kWrite, 100);
  EXPECT_EQ(sent_.size(), size_t{XCE_DEDUP_WINDOW});
  reply(connection, sent_[1].envelope.seq);
  EXPECT_EQ(sent_.size(), size_t{XCE_DEDUP_WINDOW}) << "the oldest one counts";
  reply(connection, sent_[0].envelope.seq);
  ASSERT_EQ(sent_.size(), size_t{XCE_DEDUP_WINDOW} + 2);
  EXPECT_EQ(sent_[XCE_DEDUP_WINDOW].call, held);
  EXPECT_EQ(sent_.back().call, hopeless);
  EXPECT_EQ(sent_.back().envelope.lowest_unanswered, sent_[2].envelope.op_seq);
  const CallId busy = call(Category::kWrite, 50);
  pass(75);
  ASSERT_NE(result_of(busy), nullptr);
  EXPECT_EQ(result_of(busy)->status, -E_XCE_BUSY);
  EXPECT_EQ(result_of(busy)->outcome, XCE_NOT_APPLIED);
}

// A write that was sent once, and of whose client the cluster knows nothing, was never applied.
TEST_F(EngineTest, OnlyAWriteThatWasSentOnceGetsANewStartIndex) {
  const CallId id = call(Category::kWrite);
  const ConnectionId first = connect();
  applied_ = 100;
  reply(first, sent_[0].envelope.seq, E_XCE_OUTCOME_UNKNOWN);
  const ConnectionId second = connect();
  EXPECT_EQ(sent_.back().envelope.session_start_index, 100u);
  applied_ = 200;
  reply(second, sent_.back().envelope.seq, E_XCE_OUTCOME_UNKNOWN);
  connect();
  EXPECT_EQ(sent_.back().envelope.session_start_index, 100u);
  reply(engine_.primary_connection(), sent_.back().envelope.seq, E_XCE_OUTCOME_UNKNOWN);
  ASSERT_NE(result_of(id), nullptr);
  EXPECT_EQ(result_of(id)->status, -E_XCE_OUTCOME_UNKNOWN);
  EXPECT_EQ(result_of(id)->outcome, XCE_OUTCOME_MAYBE);
}

// An operation id may have been used by a process that is gone: its write keeps its start index.
TEST_F(EngineTest, AWriteUnderAnIdOfItsCallersIsTheOnlyOneOfItsClient) {
  const CallId id = call(NewCall{Category::kWrite, now_, now_ + 10000, true, 5});
  const ConnectionId connection = connect();
  EXPECT_EQ(sent_[0].envelope.op_seq, 1u);
  EXPECT_EQ(sent_[0].envelope.lowest_unanswered, 1u);
  EXPECT_EQ(engine_.writes_in_flight(), 0u) << "it takes no number of this client's";
  reply(connection, sent_[0].envelope.seq, E_XCE_OUTCOME_UNKNOWN);
  until_over(id, [&](const Dial&) {
    connect();
    EXPECT_EQ(sent_.back().envelope.session_start_index, 5u);
    reply(engine_.primary_connection(), sent_.back().envelope.seq, E_XCE_OUTCOME_UNKNOWN);
  });
  EXPECT_EQ(result_of(id)->status, -E_XCE_OUTCOME_UNKNOWN);
}

// ---- the hook, and the end ----------------------------------------------------------------------

TEST_F(EngineTest, RequestsWaitForTheHook) {
  const CallId id = call(Category::kRead);
  const ConnectionId first = dialled_.back().connection;
  reply(first, kHelloSeq);
  ASSERT_EQ(hooks_.size(), 1u);
  EXPECT_EQ(hooks_[0].call, id);
  EXPECT_EQ(engine_.generation(), 1u);
  EXPECT_EQ(engine_.primary(), "");
  close(first);
  pass(100);
  EXPECT_EQ(dialled_.size(), 1u) << "not before the hook has returned";
  hook_done();
  ASSERT_EQ(dialled_.size(), 2u);
  EXPECT_EQ(dialled_[1].to.host, "b");
  reply(dialled_[1].connection, kHelloSeq);
  hook_done(false);
  pass(50);
  ASSERT_EQ(dialled_.size(), 3u);
  EXPECT_TRUE(sent_.empty());
  connect();
  EXPECT_EQ(sent_.size(), 1u);
  EXPECT_EQ(hooks_.size(), 3u);
  EXPECT_EQ(losses_, 0) << "none of those that ended had served";
}

TEST_F(EngineTest, StopEndsCallsOfEveryKind) {
  const CallId sent = call(Category::kWrite);
  const ConnectionId connection = connect();
  close(connection);
  reply(dialled_.back().connection, kHelloSeq);  // the hook runs
  call(Category::kFireAndForget);
  call(Category::kAnyNode);
  const CallId fresh = call(Category::kWrite);
  stop();
  hook_done();
  EXPECT_EQ(ended_.size(), 4u);
  for (const EndCall& each : ended_) EXPECT_EQ(each.result.status, -ECANCELED);
  EXPECT_EQ(result_of(sent)->outcome, XCE_OUTCOME_MAYBE);
  EXPECT_EQ(result_of(fresh)->outcome, XCE_NOT_APPLIED);
  EXPECT_EQ(engine_.next_tick_ms(), INT64_MAX);
}

TEST_F(EngineTest, StopTellsThatAWriteInFlightMayBeApplied) {
  const CallId id = call(Category::kWrite);
  connect();
  stop();
  EXPECT_EQ(result_of(id)->status, -ECANCELED);
  EXPECT_EQ(result_of(id)->outcome, XCE_OUTCOME_MAYBE);
}

// ---- whom it asks, and when ---------------------------------------------------------------------

TEST_F(EngineTest, ARedirectIsFollowedAtOnceAndALoopOfThemBacksOff) {
  const CallId id = call(Category::kRead, 1000);
  reply(dialled_.back().connection, kHelloSeq, E_XCE_REDIRECT, {"c", 3});
  EXPECT_EQ(dialled(), "ac") << "without a wait";
  const int asked = until_over(id, [this](const Dial& dial) {
    const bool c = dial.to.host == "c";
    reply(dial.connection, kHelloSeq, E_XCE_REDIRECT, c ? Address{"a", 1} : Address{"c", 3});
  });
  EXPECT_EQ(result_of(id)->status, -E_XCE_NOT_READY);
  EXPECT_LT(asked, 50);
}

// The tries of a learned member alternate with the others, so the outage has several lengths.
TEST(Engine, FollowsARedirectAlthoughALearnedMemberIsGone) {
  for (int failures = 0; failures < 16; ++failures) {
    Driver driver;
    driver.members_ = {{"a", 1}, {"b", 2}, {"c", 3}, {"gone", 4}};
    const CallId id = driver.call(Category::kRead, 60000);
    driver.close(driver.connect());
    int left = failures;
    bool found = false;
    driver.until_over(id, [&](const Dial& dial) {
      if (dial.connection == driver.dialled_[0].connection) return;
      found = found || dial.to.host == "new";
      if (left-- > 0 || dial.to.host == "gone" || dial.to.host == "new")
        driver.close(dial.connection, ECONNREFUSED);
      else
        driver.reply(dial.connection, kHelloSeq, E_XCE_REDIRECT, {"new", 5});
    });
    EXPECT_TRUE(found) << failures << " failures: " << driver.dialled();
  }
}

// L6.1: each wait is random up to its limit, and 0.5 is drawn here.
TEST_F(EngineTest, BacksOffAsConfigured) {
  struct Case {
    const char* parameter;
    FailoverConfig retry;
    int64_t waits_ms;
  };
  for (const Case& c : {Case{"max_retries", {1, 0, 100, 1000, 1}, 0},
                        Case{"initial_delay_ms", {1, 2, 100, 1000, 1}, 50 + 50},
                        Case{"max_delay_ms", {1, 4, 100, 150, 2}, 50 + 75 + 75 + 75},
                        Case{"multiplier", {1, 3, 10, 5000, 10}, 5 + 50 + 500}}) {
    SCOPED_TRACE(c.parameter);
    Driver client(settings_of({{"a", 1}}, c.retry));
    const int64_t before = client.now_;
    const CallId id = client.call(Category::kWrite, 100000);
    const int asked = client.until_over(
        id, [&](const Dial& dial) { client.reply(dial.connection, kHelloSeq, E_XCE_NOMASTER); });
    EXPECT_EQ(asked, c.retry.max_retries + 1);
    EXPECT_EQ(client.now_ - before, c.waits_ms);
    EXPECT_EQ(client.engine_.stats().backoff_ms, static_cast<uint64_t>(c.waits_ms));
    EXPECT_EQ(client.result_of(id)->status, -E_XCE_NOT_READY);
    EXPECT_EQ(client.result_of(id)->outcome, XCE_NOT_APPLIED);
    EXPECT_EQ(client.result_of(id)->attempts, asked);
  }
}

// L6.3
TEST_F(EngineTest, EachWaitIsDrawnAnew) {
  std::vector<double> draws = {0.9, 0.1, 0.5, 0};
  Engine::Settings settings = settings_of({{"a", 1}}, {1, 3, 100, 100, 1});
  settings.random = [&draws, next = size_t{0}]() mutable { return draws[next++ % 4]; };
  Driver client(std::move(settings));
  std::vector<int64_t> times;
  client.until_over(client.call(Category::kRead, 100000), [&](const Dial& dial) {
    times.push_back(client.now_);
    client.reply(dial.connection, kHelloSeq, E_XCE_NOMASTER);
  });
  EXPECT_EQ(times, (std::vector<int64_t>{1000, 1090, 1100, 1150}));
}

TEST_F(EngineTest, ALongBackOffEndsNoCallBeforeItsDeadline) {
  for (const Category category : {Category::kRead, Category::kWrite, Category::kConnect}) {
    Driver client(settings_of({{"a", 1}}, {1, 20, 10000, 10000, 1}));
    const int64_t before = client.now_;
    const CallId id = client.call(category, 3010);
    const int asked = client.until_over(
        id, [&](const Dial& dial) { client.close(dial.connection, ECONNREFUSED); });
    EXPECT_EQ(client.result_of(id)->status, -E_XCE_NOT_READY);
    EXPECT_EQ(client.now_ - before, 3010);
    EXPECT_EQ(asked, 2);
  }
}

TEST_F(EngineTest, APrimaryThatAppearsShortlyBeforeTheDeadlineIsFound) {
  Driver client(settings_of({{"a", 1}}, {1, 20, 20000, 20000, 1}));
  const CallId first = client.call(Category::kConnect, 1000);
  client.until_over(first, [&](const Dial& dial) { client.close(dial.connection, ECONNREFUSED); });
  const size_t before = client.dialled_.size();
  const CallId second = client.call(Category::kConnect, 3000);  // begins during the back-off
  client.pass(2950);
  ASSERT_EQ(client.dialled_.size(), before + 1);
  client.connect();
  EXPECT_EQ(client.result_of(second)->status, 0);
}

TEST_F(EngineTest, AFullPrimaryIsNamedInsteadOfNoPrimary) {
  const CallId id = call(Category::kWrite, 1000);
  until_over(id, [this](const Dial& dial) {
    reply(dial.connection, kHelloSeq, dial.to.host == "b" ? E_XCE_BUSY : E_XCE_REDIRECT, {"b", 2});
  });
  EXPECT_EQ(result_of(id)->status, -E_XCE_BUSY);
  EXPECT_EQ(result_of(id)->outcome, XCE_NOT_APPLIED);
  EXPECT_EQ(result_of(id)->message.text().rfind("controller b:2 refused the connection", 0), 0u);

  const CallId later = call(Category::kWrite, 10000);
  until_over(later, [this](const Dial& dial) { close(dial.connection, ECONNREFUSED); });
  EXPECT_EQ(result_of(later)->status, -E_XCE_NOT_READY) << "that controller has died since";
}

TEST_F(EngineTest, NoCallOutlastsItsDeadline) {
  for (const Category category : {Category::kRead, Category::kWrite, Category::kConnect,
                                  Category::kAnyNode, Category::kFireAndForget}) {
    Driver client;
    const CallId id = client.call(category, 700);
    client.pass(725);  // nobody answers
    ASSERT_NE(client.result_of(id), nullptr);
    EXPECT_EQ(client.result_of(id)->status, -E_XCE_NOT_READY);
    EXPECT_EQ(client.dialled(), "abc");
    client.pass(1300);  // what was begun would serve another call for so long
    EXPECT_EQ(client.hung_up_.size(), 3u);
    EXPECT_EQ(client.engine_.next_tick_ms(), INT64_MAX);
  }
}

TEST_F(EngineTest, AStarvedControllerGetsMoreAndMoreTimeForItsHandshake) {
  constexpr int64_t kHandshakeMs = 20'000;
  call(Category::kRead, 120'000);
  std::vector<int64_t> dialled_ms;
  for (size_t next = 0; hooks_.empty() && ended_.empty(); pass(100)) {
    dialled_ms.resize(dialled_.size(), now_);
    for (; next < dialled_ms.size() && now_ >= dialled_ms[next] + kHandshakeMs; ++next)
      if (!hung_up(dialled_[next].connection)) reply(dialled_[next].connection, kHelloSeq);
    EXPECT_LE(dialled_.size() - hung_up_.size(), 18u);
  }
  EXPECT_EQ(hooks_.size(), 1u);
}

TEST_F(EngineTest, ALongSearchStillFindsAControllerThatReturns) {
  call(Category::kRead, 120'000);
  pass(45'000);
  const size_t before = dialled_.size();
  pass(4100);
  EXPECT_EQ(dialled_.size(), before + 3);
}

TEST_F(EngineTest, ASilentControllerCostsAStagger) {
  call(Category::kRead);
  pass(240);
  EXPECT_EQ(dialled_.size(), 1u);
  pass(60);
  ASSERT_EQ(dialled_.size(), 2u);
  connect();
  EXPECT_EQ(hung_up_, std::vector<ConnectionId>{dialled_[0].connection});
  EXPECT_EQ(engine_.primary(), "b:2");
}

// On a busy machine each handshake takes long: one that was begun with the primary is kept.
TEST_F(EngineTest, AStandbyThatNamesThePrimaryEndsNoConnectionThatIsBeingMadeToIt) {
  const CallId id = call(Category::kRead, 1900);
  pass(300);
  ASSERT_EQ(dialled(), "ab");
  const ConnectionId primary = dialled_[0].connection;
  pass(500);
  reply(dialled_[1].connection, kHelloSeq, E_XCE_REDIRECT, {"a", 1});
  EXPECT_FALSE(hung_up(primary));
  pass(600);
  EXPECT_EQ(dialled().substr(2, 2), "cb") << "it may be elected";
  reply(primary, kHelloSeq);
  hook_done();
  EXPECT_EQ(engine_.primary(), "a:1");
  EXPECT_EQ(result_of(id), nullptr);
}

TEST_F(EngineTest, TheNextCallUsesTheConnectionThatAnEndedOneBegan) {
  const CallId first = call(Category::kRead, 500);
  pass(500);
  ASSERT_NE(result_of(first), nullptr);
  EXPECT_NE(result_of(first)->trail.find("a:1 ETIMEDOUT"), std::string::npos);
  const ConnectionId primary = dialled_[0].connection;
  reply(dialled_[1].connection, kHelloSeq, E_XCE_REDIRECT, {"a", 1});  // while nobody waits
  call(Category::kRead, 500);
  pass(100);
  reply(primary, kHelloSeq);
  hook_done();
  EXPECT_EQ(engine_.primary(), "a:1");
}

TEST_F(EngineTest, ACompletedConnectionThatNobodyWaitsForIsClosed) {
  call(Category::kRead, 500);
  pass(500);
  reply(dialled_[0].connection, kHelloSeq);
  EXPECT_TRUE(hung_up(dialled_[0].connection));
  EXPECT_EQ(engine_.next_tick_ms(), INT64_MAX);
}

// L7.1: the next of the list does not answer, and the one after it is faster.
TEST_F(EngineTest, TheLogNamesTheControllerThatServesInstead) {
  call(Category::kRead);
  close(connect());
  pass(260);
  ASSERT_EQ(dialled(), "abc");
  connect();
  ASSERT_FALSE(log_.empty());
  EXPECT_EQ(log_.back(), "connected to c:3 instead of a:1; last failed attempt: b:2 no answer");
}

TEST_F(EngineTest, AClusterThatHasMovedIsFoundAgain) {
  members_ = {{"a", 1}, {"d", 4}};
  call(Category::kRead);
  close(connect());
  const size_t before = dialled_.size() - 1;
  for (size_t i = before; dialled_.back().to.host != "d" && i < before + 20; ++i) {
    close(dialled_.back().connection, ECONNREFUSED);
    pass(50);
  }
  EXPECT_EQ(dialled_.back().to.host, "d");
  connect();
  EXPECT_EQ(engine_.primary(), "d:4");
}

TEST_F(EngineTest, CertificatesThatNobodyAcceptsEndTheCall) {
  const CallId id = call(Category::kRead);
  const int asked =
      until_over(id, [this](const Dial& dial) { close(dial.connection, EKEYREJECTED); });
  EXPECT_EQ(asked, 3);
  EXPECT_EQ(result_of(id)->status, -E_XCE_AUTH);
  const CallId next = call(Category::kRead);  // somebody has mended one of them
  close(dialled_.back().connection, EKEYREJECTED);
  EXPECT_NE(result_of(next), nullptr);
  const CallId last = call(Category::kRead);
  connect();
  reply(engine_.primary_connection(), sent_.back().envelope.seq);
  EXPECT_EQ(result_of(last)->status, 0);
}

TEST_F(EngineTest, WhatEachControllerAnswersForItselfNeedsNoPrimary) {
  const CallId id = call(Category::kAnyNode);
  for (int i = 0; i < 3; ++i) {
    reply(dialled_.back().connection, kHelloSeq, E_XCE_NOMASTER);
    pass(2);
  }
  ASSERT_EQ(result_of(id), nullptr) << "the pass is over: any will do";
  const ConnectionId visit = dialled_.back().connection;
  reply(visit, kHelloSeq, E_XCE_NOMASTER);
  ASSERT_EQ(sent_.size(), 1u);
  EXPECT_EQ(sent_[0].connection, visit);
  reply(visit, sent_[0].envelope.seq);
  EXPECT_EQ(result_of(id)->status, 0);
  EXPECT_TRUE(hung_up(visit));
  EXPECT_TRUE(hooks_.empty());
  EXPECT_EQ(engine_.generation(), 0u);
}

TEST_F(EngineTest, FireAndForgetReconnectsButWaitsForNoElection) {
  const CallId id = call(Category::kFireAndForget);
  connect();
  EXPECT_EQ(sent_.size(), 1u);
  EXPECT_EQ(result_of(id)->status, 0) << "without a reply";
  close(engine_.primary_connection());
  const CallId next = call(Category::kFireAndForget);
  until_over(next, [this](const Dial& dial) { reply(dial.connection, kHelloSeq, E_XCE_NOMASTER); });
  EXPECT_EQ(result_of(next)->status, -E_XCE_NOT_READY);
  const size_t dials = dialled_.size();
  const CallId dropped = call(Category::kFireAndForget);
  ASSERT_NE(result_of(dropped), nullptr) << "while others back off";
  EXPECT_EQ(dialled_.size(), dials);
  EXPECT_EQ(engine_.stats().ff_dropped, 2u);
}

// ---- silence ------------------------------------------------------------------------------------

TEST_F(EngineTest, ASilentPrimaryIsLeftForItsSuccessor) {
  const CallId id = call(Category::kRead);
  const ConnectionId silent = connect();
  pass(240);
  EXPECT_GT(pings_, 0);
  EXPECT_EQ(dialled_.size(), 1u);
  pass(60);
  ASSERT_EQ(dialled_.size(), 3u) << "both others are asked";
  reply(dialled_[1].connection, kHelloSeq, E_XCE_NOMASTER);
  EXPECT_EQ(losses_, 0);
  reply(dialled_[2].connection, kHelloSeq);
  EXPECT_EQ(losses_, 1);
  EXPECT_EQ(hung_up_.front(), dialled_[1].connection);
  EXPECT_TRUE(hung_up(silent));
  ASSERT_EQ(dialled_.size(), 4u);
  EXPECT_EQ(dialled_[3].to.host, "c");
  connect();
  EXPECT_EQ(sent_.back().call, id);
}

TEST_F(EngineTest, ASlowPrimaryIsKeptWhileItAnswersPings) {
  call(Category::kRead, 100000);
  const ConnectionId slow = connect();
  for (int i = 0; i < 100; ++i) {
    pass(100);
    reply(slow, kPingSeq);
  }
  EXPECT_GE(pings_, 99);
  EXPECT_EQ(dialled_.size(), 1u);
  // The parts of a long reply count as well.
  for (int i = 0; i < 100; ++i) {
    pass(100);
    engine_.heard(slow, now_ + 1);
  }
  EXPECT_EQ(dialled_.size(), 1u);
  pass(2900);
  EXPECT_EQ(losses_, 0) << "nobody else serves";
  pass(200);
  EXPECT_EQ(losses_, 1);
}

TEST_F(EngineTest, APrimaryThatAnswersOnlyPingsIsLeftForANewerTerm) {
  call(Category::kWrite, 100000);
  const ConnectionId cut_off = connect();
  size_t answered = 1;
  const auto answer_for = [&](int ms) {
    for (; ms > 0 && losses_ == 0; ms -= 25) {
      pass(25);
      reply(cut_off, kPingSeq);
      while (answered < dialled_.size() && losses_ == 0)
        reply(dialled_[answered++].connection, kHelloSeq);
    }
  };
  answer_for(225);
  EXPECT_EQ(dialled(), "a");
  answer_for(50);
  EXPECT_EQ(dialled(), "abc");
  answer_for(10000);
  EXPECT_EQ(losses_, 0) << "the same term is the same primary";
  EXPECT_LT(dialled_.size(), 20u) << "a slow primary does not bring a flood on the standbys";
  ++term_;
  answer_for(20000);
  EXPECT_EQ(losses_, 1);
}

// Each call is over before the silence is long enough; together they tell.
TEST_F(EngineTest, CallsWithShortDeadlinesLeaveASilentPrimaryToo) {
  call(Category::kConnect);
  connect();
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(dialled_.size(), 1u);
    call(Category::kRead, 100);
    pass(5000);
  }
  EXPECT_EQ(dialled_.size(), 3u) << "both others are asked";
  EXPECT_EQ(losses_, 0) << "it was listened to for 300 ms only";
}

TEST_F(EngineTest, AnIdleConnectionIsWatchedWherePushesAreExpected) {
  call(Category::kConnect);
  const ConnectionId connection = connect();
  EXPECT_EQ(engine_.next_tick_ms(), INT64_MAX) << "none are yet";
  engine_.watch_idle();
  for (int i = 0; i < 10; ++i) {
    pass(1000);
    reply(connection, kPingSeq);
  }
  EXPECT_EQ(pings_, 10);
  EXPECT_EQ(dialled_.size(), 1u);
  // The process was stopped for a minute: the answer to its ping is there, but not read yet.
  while (pings_ == 10) pass(250);
  now_ += 60000;
  pass(1);
  EXPECT_EQ(losses_, 0);
  EXPECT_EQ(dialled_.size(), 1u);
  reply(connection, kPingSeq);
  pass(4900);
  EXPECT_GT(dialled_.size(), 1u) << "the others are asked";
  EXPECT_EQ(losses_, 0);
  pass(350);
  EXPECT_EQ(losses_, 1) << "no call is in flight, and it is told";
}

}  // namespace
}  // namespace xce::client
