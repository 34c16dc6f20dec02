// The engine and three controllers, to which anything happens at any time: connections end,
// controllers are stopped, die, take over and come back, hooks fail, time is up, the client stops.
// In each order each call ends once, what its caller is told of a write is true, and whoever asks
// afterwards is answered.
#include <algorithm>
#include <cerrno>
#include <functional>
#include <map>
#include <random>
#include <set>
#include <string>
#include <utility>

#include "gtest/gtest.h"
#include "libxce/failover/engine.h"

namespace xce::client {
namespace {

constexpr int kNodes = 3;
constexpr int64_t kPeaceMs = 6000, kEndMs = 60000;

class World {
 public:
  // spread_ms: not 0 for a worker of a large cluster, which keeps spare connections.
  World(uint64_t seed, int64_t spread_ms)
      : spread_ms_(spread_ms), random_(seed), engine_(settings()) {
    for (int64_t at = 0; at < kPeaceMs; at += below(400)) {
      this->at(at, [this] { call(below(3000) + 1); });
      this->at(at + below(400), [this] { fault(); });
    }
    at(kPeaceMs, [this] {
      for (Node& node : nodes_) node = {};
      if (primary_ < 0) elect(0);
    });
    at(kPeaceMs + 3000, [this] { last_ = call(10000); });
    if (one_in(4)) at(below(kPeaceMs), [this] { stop(); });
  }

  void run() {
    while (!events_.empty() && now_ < kEndMs && !testing::Test::HasFailure()) {
      const auto next = events_.begin();
      now_ = next->first;
      const std::function<void()> event = std::move(next->second);
      events_.erase(next);
      event();
    }
    for (const auto& [id, call] : calls_) {
      ASSERT_TRUE(call.over) << "call " << id << " has not ended";
      if (call.what.category != Category::kWrite) continue;
      const bool applied = applied_.count({call.what.own_id ? id : 0, call.result.op_seq}) != 0;
      ASSERT_TRUE(call.result.outcome == XCE_OUTCOME_MAYBE ||
                  applied == (call.result.outcome == XCE_APPLIED))
          << "the caller of " << id << " is told wrong";
    }
    ASSERT_TRUE(stopped_ || calls_.at(last_).result.status == 0) << "nobody serves";
    ASSERT_EQ(engine_.calls() + engine_.writes_in_flight(), 0u);
    if (stopped_ || spread_ms_ == 0) return;
    const auto is_open = [](const auto& line) { return line.second.open; };
    ASSERT_EQ(std::count_if(lines_.begin(), lines_.end(), is_open), kNodes) << "one per controller";
  }
  uint64_t successors() const { return engine_.stats().successors; }

 private:
  struct Node {
    bool dead = false, frozen = false;
  };
  struct Line {  // a connection
    int node = 0;
    bool open = true;  // on the client's side
    bool greeted = false;
    int64_t there_ms = 0, back_ms = 0;  // when the last message arrives
  };
  struct Call {
    NewCall what;
    uint64_t op_seq = 0;
    bool over = false;
    CallResult result;
  };

  int64_t below(int64_t n) { return static_cast<int64_t>(random_() % static_cast<uint64_t>(n)); }
  bool one_in(int64_t n) { return below(n) == 0; }
  void at(int64_t ms, std::function<void()> event) { events_.emplace(ms, std::move(event)); }
  int64_t delay() { return one_in(50) ? below(700) : below(20); }

  Engine::Settings settings() {
    Engine::Settings settings;
    for (int i = 0; i < kNodes; ++i) settings.candidates.push_back({"n", static_cast<uint16_t>(i)});
    settings.retry.max_retries = one_in(2) ? 20 : 1000;
    settings.random = [this] { return static_cast<double>(below(1000)) / 1000; };
    return settings;
  }

  // ---- the cluster

  void elect(int node) {
    primary_ = node;
    ++term_;
    if (spread_ms_ == 0 || nodes_[node].dead || one_in(4)) return;
    for (const auto& [id, line] : lines_)  // the announcement
      if (line.open && line.greeted && line.node == node) answer(id, {kHelloSeq});
  }
  void fault() {
    if (now_ >= kPeaceMs) return;
    Node& node = nodes_[below(kNodes)];
    switch (below(6)) {
      case 0: node.dead = !node.dead; break;
      case 1: node.frozen = !node.frozen; break;
      case 2: elect(static_cast<int>(below(kNodes))); break;
      case 3: primary_ = -1; break;
      default:
        for (auto& [id, line] : lines_)
          if (line.open && one_in(3)) end(id);
    }
  }

  // The connection breaks: what is under way in it may arrive or not.
  void end(ConnectionId id) {
    at(now_ + delay(), [this, id] {
      if (!std::exchange(lines_.at(id).open, false)) return;
      engine_.closed(id, ECONNRESET, now_);
      carry_out();
    });
  }
  // Runs `take` at the controller, unless that is dead, as soon as it is not frozen.
  void arrive(ConnectionId id, std::function<void()> take) {
    Line& line = lines_.at(id);
    line.there_ms = std::max(line.there_ms, now_ + delay());
    at(line.there_ms, [this, id, take = std::move(take)] {
      const Node& node = nodes_[lines_.at(id).node];
      if (node.dead)
        end(id);
      else if (node.frozen)
        arrive(id, take);
      else
        take();
    });
  }
  void answer(ConnectionId id, ReplyHeader reply, bool only_the_primary = true) {
    Line& line = lines_.at(id);
    if (only_the_primary && line.node != primary_) {
      reply.status = one_in(2) ? E_XCE_STANDBY : E_XCE_REDIRECT;
      if (primary_ >= 0 && one_in(2)) reply.redirect = {"n", static_cast<uint16_t>(primary_)};
      if (primary_ < 0) reply.status = E_XCE_NOMASTER;
    }
    reply.term = line.node == primary_ ? term_ : 0;
    reply.cluster_id = 1;
    reply.node = line.node + 1;
    reply.spread_ms = spread_ms_;
    line.back_ms = std::max(line.back_ms, now_ + delay());
    at(line.back_ms, [this, id, reply] {
      if (!lines_.at(id).open) return;
      if (reply.seq == kHelloSeq) lines_.at(id).greeted = true;
      engine_.received(id, reply, now_);
      carry_out();
    });
  }
  // As controller/state/tables/sessions.h has it.
  int apply(CallId client, const Envelope& write) {
    uint64_t& lowest = lowest_[client];
    lowest = std::max(lowest, std::min(write.lowest_unanswered, write.op_seq));
    if (applied_.count({client, write.op_seq}) != 0) return 0;
    if (write.op_seq < lowest) return E_XCE_OUTCOME_UNKNOWN;
    applied_.insert({client, write.op_seq});
    return 0;
  }

  // ---- the program

  CallId call(int64_t deadline_ms) {
    if (stopped_) return 0;
    constexpr Category kCategories[] = {
        Category::kWrite,         Category::kWrite,   Category::kRead,   Category::kWrite,
        Category::kFireAndForget, Category::kAnyNode, Category::kConnect};
    NewCall what{now_ < kPeaceMs ? kCategories[below(7)] : Category::kWrite, now_,
                 now_ + deadline_ms};
    what.own_id = what.category == Category::kWrite && one_in(5);
    const CallId id = engine_.begin(what, now_);
    calls_[id].what = what;
    carry_out();
    return id;
  }
  void stop() {
    stopped_ = true;
    engine_.stop(now_);
    carry_out();
    for (auto& [id, line] : lines_) line.open = false;
  }
  void carry_out() {
    for (const Effect& effect : engine_.take_effects())
      std::visit([this](const auto& each) { take(each); }, effect);
    const int64_t next = engine_.next_tick_ms();
    if (next >= tick_ms_) return;
    tick_ms_ = next;
    at(next + (one_in(10) ? below(40) : 0), [this, next] {
      if (next != tick_ms_) return;
      tick_ms_ = INT64_MAX;
      engine_.tick(now_);
      carry_out();
    });
  }

  void take(const Dial& dial) {
    ASSERT_FALSE(stopped_);
    ASSERT_EQ(lines_.count(dial.connection), 0u);
    lines_[dial.connection].node = dial.to.port;
    arrive(dial.connection, [this, id = dial.connection] { answer(id, {kHelloSeq}); });
  }
  void take(const Greet& greet) {
    ASSERT_TRUE(lines_.at(greet.connection).open && lines_.at(greet.connection).greeted);
    arrive(greet.connection, [this, id = greet.connection] { answer(id, {kHelloSeq}); });
  }
  void take(const HangUp& hang_up) { lines_.at(hang_up.connection).open = false; }
  void take(const Send& send) {
    Call& call = calls_.at(send.call);
    const Line& line = lines_.at(send.connection);
    ASSERT_TRUE(line.open && line.greeted);
    ASSERT_FALSE(call.over) << "call " << send.call << " is sent after its end";
    ASSERT_FALSE(in_hook_ && send.connection == engine_.primary_connection());
    ASSERT_LT(now_, call.what.deadline_ms);
    if (call.what.category == Category::kWrite) {
      ASSERT_LE(send.envelope.lowest_unanswered, send.envelope.op_seq);
      const uint64_t before = std::exchange(call.op_seq, send.envelope.op_seq);
      ASSERT_TRUE(before == 0 || before == call.op_seq);
    }
    const CallId client = call.what.own_id ? send.call : 0;
    const bool any = call.what.category == Category::kAnyNode;
    arrive(send.connection, [this, send, client, any] {
      ReplyHeader reply{send.envelope.seq};
      if (lines_.at(send.connection).node == primary_ && send.envelope.op_seq != 0)
        reply.status = apply(client, send.envelope);
      if (one_in(10)) return end(send.connection);
      answer(send.connection, reply, !any);
    });
  }
  void take(const Ping& ping) {
    ASSERT_TRUE(lines_.at(ping.connection).open);
    arrive(ping.connection, [this, id = ping.connection] { answer(id, {kPingSeq}); });
  }
  void take(const RunHook& hook) {
    ASSERT_FALSE(std::exchange(in_hook_, true)) << "two at once";
    ASSERT_FALSE(calls_.count(hook.call) != 0 && calls_.at(hook.call).over);
    at(now_ + (one_in(5) ? below(1000) : 0), [this] {
      in_hook_ = false;
      engine_.hook_done(!one_in(10), now_);
      carry_out();
    });
  }
  void take(const EndCall& end) {
    Call& call = calls_[end.call];
    ASSERT_FALSE(std::exchange(call.over, true)) << "call " << end.call << " ends twice";
    call.result = end.result;
  }
  void take(const TellLoss&) {}
  void take(const LogLine&) {}

  const int64_t spread_ms_;
  std::mt19937_64 random_;
  int64_t now_ = 0, tick_ms_ = INT64_MAX;
  std::multimap<int64_t, std::function<void()>> events_;
  Engine engine_;
  std::map<CallId, Call> calls_;
  std::map<ConnectionId, Line> lines_;
  CallId last_ = 0;
  bool stopped_ = false, in_hook_ = false;

  Node nodes_[kNodes];
  int primary_ = 0;  // -1: none
  uint64_t term_ = 1;
  std::set<std::pair<CallId, uint64_t>> applied_;  // client, operation number
  std::map<CallId, uint64_t> lowest_;
};

TEST(EngineRandom, WhateverHappensEachCallEndsOnceAndWithTheTruth) {
  for (uint64_t seed = 1; seed <= 1000 && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    World(seed, 0).run();
  }
}

TEST(EngineRandom, TheSameHoldsWithSpareConnections) {
  uint64_t successors = 0;
  for (uint64_t seed = 1; seed <= 1000 && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    World world(seed, 400);
    world.run();
    successors += world.successors();
  }
  EXPECT_GE(successors, 100u);
}

}  // namespace
}  // namespace xce::client
