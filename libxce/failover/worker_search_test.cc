// A worker's engine, through outages of any length and kind: it finds the next primary within the
// time that the primary waits for it.
#include "libxce/failover/worker_search.h"

#include <algorithm>
#include <cerrno>
#include <map>
#include <random>
#include <variant>
#include <vector>

#include "gtest/gtest.h"
#include "libxce/failover/engine.h"

namespace xce::client {
namespace {

enum class Mode { kRefusing, kSilent, kElecting, kStandby, kPrimary };

// The network has no delay, and never repeats what a silent controller has missed.
class Outage {
 public:
  Outage(uint64_t seed, int controllers, int64_t spread_ms)
      : random_(seed),
        spread_ms_(spread_ms),
        modes_(controllers, Mode::kStandby),
        engine_(settings()) {
    engine_.watch_idle();
    modes_[below(controllers)] = Mode::kPrimary;
    run_for(1000 + below(4 * spread_ms + 1));
  }

  // Takes all controllers out of service for that long. Returns the number of their answers.
  int last(int64_t ms) {
    for (Mode& mode : modes_) mode = static_cast<Mode>(below(3));
    answers_ = 0;
    run_for(ms);
    return answers_;
  }

  // A majority returns. Returns the time until the worker has connected to its primary.
  int64_t end() {
    std::vector<size_t> order(modes_.size());
    for (size_t i = 0; i < order.size(); ++i) order[i] = i;
    std::shuffle(order.begin(), order.end(), random_);
    for (size_t i = 0; i < order.size(); ++i)
      if (i <= order.size() / 2 || modes_[order[i]] == Mode::kElecting)
        modes_[order[i]] = i == 0 ? Mode::kPrimary : Mode::kStandby;
    ++term_;
    const int64_t began_ms = now_ms_;
    for (const uint64_t before = engine_.generation();
         engine_.generation() == before && now_ms_ - began_ms < 60'000;)
      run_for(10);
    return now_ms_ - began_ms;
  }

 private:
  struct Line {
    size_t node;
    uint64_t term;
  };

  int64_t below(int64_t n) { return static_cast<int64_t>(random_() % static_cast<uint64_t>(n)); }

  Engine::Settings settings() {
    Engine::Settings settings;
    for (size_t i = 0; i < modes_.size(); ++i)
      settings.candidates.push_back({"n", static_cast<uint16_t>(i + 1)});
    settings.retry = worker_retry();
    // The longest pauses are the interesting ones.
    settings.random = [this] {
      return below(2) == 0 ? 0.999 : static_cast<double>(below(1000)) / 1000;
    };
    return settings;
  }

  // The worker's heartbeats follow each other after a pause, whether they succeed or not.
  void run_for(int64_t ms) {
    for (const int64_t until_ms = now_ms_ + ms; now_ms_ < until_ms;) {
      const bool idle = engine_.calls() == 0;
      const int64_t due_ms = std::min(engine_.next_tick_ms(), idle ? next_call_ms_ : INT64_MAX);
      now_ms_ = std::clamp(due_ms, now_ms_ + 1, until_ms);
      if (idle && now_ms_ >= next_call_ms_)
        engine_.begin({Category::kRead, now_ms_, now_ms_ + 10'000}, now_ms_);
      engine_.tick(now_ms_);
      for (auto effects = engine_.take_effects(); !effects.empty();
           effects = engine_.take_effects())
        for (const Effect& effect : effects) carry_out(effect);
    }
  }

  void carry_out(const Effect& effect) {
    if (const auto* dial = std::get_if<Dial>(&effect)) {
      lines_[dial->connection] = {dial->to.port - size_t{1}, term_};
      answer(dial->connection, kHelloSeq);
    } else if (const auto* greet = std::get_if<Greet>(&effect)) {
      answer(greet->connection, kHelloSeq);
    } else if (const auto* send = std::get_if<Send>(&effect)) {
      answer(send->connection, send->envelope.seq);
    } else if (const auto* ping = std::get_if<Ping>(&effect)) {
      answer(ping->connection, kPingSeq);
    } else if (std::holds_alternative<RunHook>(effect)) {
      engine_.hook_done(true, now_ms_);
    } else if (std::holds_alternative<EndCall>(effect)) {
      next_call_ms_ = now_ms_ + worker_backoff_cap_ms(0);
    }
  }

  void answer(ConnectionId id, uint64_t seq) {
    const Line& line = lines_.at(id);
    const Mode mode = modes_[line.node];
    if (mode == Mode::kSilent) return;
    if (mode == Mode::kRefusing || line.term != term_)
      return engine_.closed(id, ECONNRESET, now_ms_);
    ReplyHeader reply;
    reply.seq = seq;
    reply.term = term_;
    reply.node = line.node + 1;
    reply.spread_ms = spread_ms_;
    if (seq != kPingSeq && mode == Mode::kElecting) reply.status = E_XCE_NOMASTER;
    if (seq != kPingSeq && mode == Mode::kStandby) {
      const auto primary = std::find(modes_.begin(), modes_.end(), Mode::kPrimary);
      reply.status = E_XCE_REDIRECT;
      reply.redirect = {"n", static_cast<uint16_t>(primary - modes_.begin() + 1)};
    }
    ++answers_;
    engine_.received(id, reply, now_ms_);
  }

  std::mt19937_64 random_;
  const int64_t spread_ms_;
  std::vector<Mode> modes_;
  Engine engine_;
  std::map<ConnectionId, Line> lines_;
  int64_t now_ms_ = 1000, next_call_ms_ = 0;
  uint64_t term_ = 1;
  int answers_ = 0;
};

TEST(WorkerSearch, EndsWithinThePrimarysWaitAfterAnyOutage) {
  for (const int64_t spread_ms : {0, 50, 450, 4950, 9900}) {
    for (const int controllers : {1, 3, 5}) {
      int64_t longest_ms = 0;
      for (int seed = 0; seed < 150; ++seed) {
        Outage outage(seed, controllers, spread_ms);
        outage.last(300 + seed * 197);
        longest_ms = std::max(longest_ms, outage.end());
      }
      EXPECT_LE(longest_ms, worker_search_ms(spread_ms))
          << controllers << " controllers, a spread of " << spread_ms << " ms";
    }
  }
}

TEST(WorkerSearch, AWorkerOfTenThousandAsksLessThanTwiceASecond) {
  for (int seed = 0; seed < 50; ++seed) {
    Outage outage(seed, 3, 4950);
    EXPECT_LT(outage.last(60'000), 120) << "seed " << seed;
  }
}

}  // namespace
}  // namespace xce::client
