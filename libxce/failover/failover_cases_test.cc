// The stories of testdata/failover through the engine: virtual clock, seeded randomness, no socket.
// Each runs under many seeds, so that a range of sleeps holds for any jitter.
#include <cerrno>
#include <deque>
#include <map>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "libxce/failover/engine.h"
#include "libxce/failover/testing/failover_case.h"

namespace xce::client {
namespace {

constexpr int kSeeds = 25;

std::string letter(int master) {
  return master < 0 ? "any" : std::string(1, static_cast<char>('a' + master));
}

// One client with one thread, whose masters do what the steps say.
class Story {
 public:
  Story(const FailoverCase& c, uint32_t seed)
      : c_(c), random_(seed), now_(c.clock_ms), engine_(settings()) {}

  void run() {
    while (at_ < c_.steps.size() && !testing::Test::HasFatalFailure()) {
      const CaseStep& step = c_.steps[at_++];
      SCOPED_TRACE("step " + std::to_string(at_));
      if (step.kind == CaseStep::Kind::kCall) {
        call(step.word);
      } else if (step.kind == CaseStep::Kind::kLost) {
        ASSERT_NE(engine_.primary_connection(), 0u);
        fail(engine_.primary_connection());
      } else {
        FAIL() << "step " << at_ << " was not reached: the call was over before it";
      }
    }
    check();
  }

 private:
  Engine::Settings settings() {
    Engine::Settings settings;
    for (int i = 0; i < c_.masters; ++i) settings.candidates.push_back(address(i));
    settings.retry.max_retries = c_.max_retries;
    settings.retry.initial_delay_ms = c_.initial_delay_ms;
    settings.retry.max_delay_ms = c_.max_delay_ms;
    settings.random = [this] { return std::uniform_real_distribution<double>(0, 1)(random_); };
    return settings;
  }
  static Address address(int master) { return {letter(master), static_cast<uint16_t>(master + 1)}; }

  // What the master that is asked now does; takes the step, unless it holds until later.
  CaseStep next(int master, bool hello) {
    while (at_ < c_.steps.size() && c_.steps[at_].until_ms > 0 &&
           now_ >= c_.clock_ms + c_.steps[at_].until_ms)
      ++at_;
    if (at_ == c_.steps.size() || c_.steps[at_].kind != CaseStep::Kind::kMaster ||
        (c_.steps[at_].master != kAny && c_.steps[at_].master != master)) {
      ADD_FAILURE() << letter(master) << " was asked " << (hello ? "hello" : "a request") << " at "
                    << now_ - c_.clock_ms << " ms, but step " << at_ + 1 << " is another one";
      broken_ = true;
      return {};
    }
    const CaseStep& step = c_.steps[at_];
    if (step.until_ms == 0) ++at_;
    return step;
  }

  void answer(ConnectionId connection, uint64_t seq) {
    const CaseStep step = next(masters_.at(connection), seq == kHelloSeq);
    if (broken_ || step.word == "silent") return;
    const int status = status_of_word(step.word);
    if (status < 0) return fail(connection);
    ReplyHeader reply;
    reply.seq = seq;
    reply.status = status;
    reply.term = step.term;
    reply.cluster_id = step.term == 0 ? 0 : 1;
    if (step.redirect >= 0) reply.redirect = address(step.redirect);
    engine_.received(connection, reply, now_);
  }
  void fail(ConnectionId connection) {
    failed_ms_ = now_;
    engine_.closed(connection, ECONNRESET, now_);
  }

  void take(const Dial& dial) {
    masters_[dial.connection] = dial.to.port - 1;
    endpoints_.push_back(dial.to.port - 1);
    if (failed_ms_) sleeps_.push_back(now_ - *std::exchange(failed_ms_, std::nullopt));
    answer(dial.connection, kHelloSeq);
  }
  void take(const Send& send) {
    if (send.envelope.op_seq != 0) resent_.push_back(send.envelope.resent);
    answer(send.connection, send.envelope.seq);
  }
  void take(const RunHook&) {
    ++hooks_;
    const bool told = at_ < c_.steps.size() && c_.steps[at_].kind == CaseStep::Kind::kHook;
    const bool ok = !told || c_.steps[at_++].word != "fail";
    engine_.hook_done(ok, now_);
  }
  void take(const EndCall& end) { result_ = end.result; }
  void take(const HangUp&) { failed_ms_ = now_; }
  void take(const Greet&) { ADD_FAILURE() << "only workers of large clusters have spares"; }
  void take(const Ping&) {}
  void take(const TellLoss&) {}
  void take(const LogLine&) {}

  void call(const std::string& word) {
    const Category category = word == "submit" ? Category::kWrite
                              : word == "list" ? Category::kRead
                                               : Category::kConnect;
    result_.reset();
    engine_.begin({category, now_, now_ + c_.deadline_ms}, now_);
    for (std::deque<Effect> effects; !result_ && !broken_;) {
      for (Effect& effect : engine_.take_effects()) effects.push_back(std::move(effect));
      if (effects.empty()) {
        now_ = engine_.next_tick_ms();
        engine_.tick(now_);
        continue;
      }
      const Effect effect = std::move(effects.front());
      effects.pop_front();
      std::visit([this](const auto& each) { take(each); }, effect);
    }
    ASSERT_FALSE(broken_);
    while (at_ < c_.steps.size() && c_.steps[at_].until_ms > 0) ++at_;
    ASSERT_LT(at_, c_.steps.size());
    const CaseStep& expected = c_.steps[at_++];
    ASSERT_EQ(expected.kind, CaseStep::Kind::kResult) << "the call is over before step " << at_;
    EXPECT_EQ(-result_->status, status_of_word(expected.word)) << expected.word;
    if (result_->status != 0) {
      EXPECT_EQ(result_->outcome == XCE_OUTCOME_MAYBE, expected.maybe);
    }
  }

  void check() {
    if (!c_.endpoints.empty()) {
      EXPECT_EQ(endpoints_, c_.endpoints);
    }
    if (!c_.resent.empty()) {
      EXPECT_EQ(resent_, c_.resent);
    }
    if (!c_.hooks.empty()) {
      EXPECT_EQ(hooks_, c_.hooks[0]);
    }
    if (!c_.generation.empty()) {
      EXPECT_EQ(engine_.generation(), static_cast<uint64_t>(c_.generation[0]));
    }
    int64_t slept = 0;
    for (const int64_t s : sleeps_) slept += s;
    if (!c_.sleeps.empty()) {
      ASSERT_EQ(sleeps_.size(), c_.sleeps.size());
      for (size_t i = 0; i < sleeps_.size(); ++i) {
        EXPECT_GE(sleeps_[i], c_.sleeps[i].first) << "sleep " << i + 1;
        EXPECT_LE(sleeps_[i], c_.sleeps[i].second) << "sleep " << i + 1;
      }
    }
    for (const Range& r : c_.slept) {
      EXPECT_GE(slept, r.first);
      EXPECT_LE(slept, r.second);
    }
    for (const Range& r : c_.elapsed) {
      EXPECT_GE(now_ - c_.clock_ms, r.first);
      EXPECT_LE(now_ - c_.clock_ms, r.second);
    }
  }

  const FailoverCase& c_;
  std::mt19937 random_;
  int64_t now_;
  Engine engine_;
  std::map<ConnectionId, int> masters_;
  std::optional<CallResult> result_;
  std::optional<int64_t> failed_ms_;  // of the newest attempt, until the next one
  bool broken_ = false;
  size_t at_ = 0;
  std::vector<int> endpoints_, resent_;
  std::vector<int64_t> sleeps_;
  int hooks_ = 0;
};

class FailoverCases : public testing::TestWithParam<FailoverCase> {};

TEST_P(FailoverCases, Hold) {
  const FailoverCase& c = GetParam();
  for (uint32_t seed = c.seed; seed < c.seed + kSeeds && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Story(c, seed).run();
  }
}

INSTANTIATE_TEST_SUITE_P(Engine, FailoverCases, testing::ValuesIn(all_failover_cases()),
                         [](const testing::TestParamInfo<FailoverCase>& info) {
                           return test_name(info.param);
                         });

}  // namespace
}  // namespace xce::client
