// Joining and staying in step, without a connection: what holds for the scheduler, the worker, the
// apiserver and `xce wait` alike (A2.1-A2.5).
#include "libxce/failover/reflector_state.h"

#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "xce/errnox.h"

namespace xce::client {
namespace {

using Step = ReflectorState::Step;

constexpr int kHelloMs = 1000;
constexpr char kFirst[] = "hello join state hello ";

class ReflectorStateTest : public testing::Test {
 protected:
  explicit ReflectorStateTest(int hello_ms = kHelloMs) : state_(hello_ms) {}

  // Does what is due, each step with success unless the next of `results` says otherwise, and gives
  // the names of the steps.
  std::string go(std::vector<int> results = {}) {
    std::string steps;
    for (size_t i = 0; i < 50; ++i) {
      const Step step = state_.next(now_ms_);
      if (step == Step::kNone) return steps;
      steps += step == Step::kHello ? "hello " : step == Step::kJoin ? "join " : "state ";
      ReflectorState::Outcome outcome;
      outcome.status = i < results.size() ? results[i] : 0;
      if (during_) std::exchange(during_, nullptr)(step);
      if (outcome.status == 0 && step == Step::kJoin) joined_on_ = generation_;
      outcome.joined = joined_on_ == generation_ && counted_;
      outcome.revision = revision_;
      if (state_.done(outcome, now_ms_) < 0) return steps + "failed";
    }
    return steps + "for ever";
  }
  void reconnect() { state_.connected(++generation_); }

  ReflectorState state_;
  std::function<void(Step)> during_;  // called once, while the next step is under way
  bool counted_ = true;               // the controllers count as joined who has joined
  int64_t now_ms_ = 5000;
  uint64_t generation_ = 0, joined_on_ = 0, revision_ = 70;
};

TEST_F(ReflectorStateTest, AnAnswerFromTheLastConnectionDoesNotCountForTheNext) {
  reconnect();
  ASSERT_EQ(go(), kFirst);
  now_ms_ += kHelloMs;
  ASSERT_EQ(state_.next(now_ms_), Step::kHello);
  ReflectorState::Outcome answer;
  answer.joined = true;
  reconnect();
  ASSERT_EQ(state_.done(answer, now_ms_), 0);
  EXPECT_EQ(go(), kFirst);
}

TEST_F(ReflectorStateTest, HurriesHellosUntilToldOtherwise) {
  reconnect();
  ASSERT_EQ(go(), kFirst);
  state_.hurry(250);
  EXPECT_EQ(go(), "hello ");
  EXPECT_EQ(state_.rest_ms(now_ms_), 250);
  state_.hurry(0);
  now_ms_ += 250;
  EXPECT_EQ(go(), "hello ");
  EXPECT_EQ(state_.rest_ms(now_ms_), kHelloMs);
}

TEST_F(ReflectorStateTest, JoinsThenTakesTheStateThenIsInStep) {
  reconnect();
  EXPECT_FALSE(state_.in_step());
  EXPECT_EQ(go(), kFirst);
  EXPECT_TRUE(state_.in_step());
  EXPECT_EQ(state_.joined(), 1u);
  EXPECT_EQ(state_.revision(), 70u);
  EXPECT_EQ(go(), "");
  EXPECT_EQ(state_.rest_ms(now_ms_), kHelloMs);
  now_ms_ += kHelloMs;
  EXPECT_EQ(go(), "hello ");
}

// A2.1, A2.4: however the new connection came about, also by a call of another thread, while idle.
TEST_F(ReflectorStateTest, EachNewConnectionNeedsAJoinAndTheState) {
  reconnect();
  go();
  reconnect();
  EXPECT_FALSE(state_.in_step());
  EXPECT_EQ(go(), kFirst);
  EXPECT_EQ(state_.joined(), 2u);
  // A connection that is lost is looked after at once; the hello makes the new one.
  state_.disconnected();
  EXPECT_FALSE(state_.in_step());
  EXPECT_EQ(state_.joined(), 0u);
  during_ = [this](Step) { reconnect(); };
  EXPECT_EQ(go(), kFirst);
  EXPECT_TRUE(state_.in_step());
}

TEST_F(ReflectorStateTest, PausesOnlyBrieflyWhileThereIsNoPrimary) {
  for (int i = 0; i < 20; ++i) EXPECT_EQ(go({-E_XCE_NOT_READY}), "hello failed");
  EXPECT_EQ(state_.rest_ms(now_ms_), 250);
}

// A2.3, A2.5: the need ends when a join has succeeded, not when it was tried.
TEST_F(ReflectorStateTest, AFailedStepIsTriedUntilItSucceeds) {
  reconnect();
  int last_ms = 0;
  for (int i = 1; i <= 20; ++i) {
    EXPECT_EQ(go({0, -E_XCE_NOT_READY}), "hello join failed");
    EXPECT_EQ(state_.failures(), i);
    EXPECT_FALSE(state_.in_step());
    EXPECT_GE(state_.rest_ms(now_ms_), last_ms);
    last_ms = state_.rest_ms(now_ms_);
  }
  EXPECT_EQ(last_ms, kHelloMs);
  EXPECT_EQ(go({0, 0, -ETIMEDOUT}), "hello join state failed");
  EXPECT_FALSE(state_.in_step());
  EXPECT_EQ(go(), "hello state hello ") << "the join has succeeded";
  EXPECT_EQ(state_.failures(), 0);
  EXPECT_EQ(go(), "");
}

// A2.5: what happens in the course of a step is not satisfied by that step.
TEST_F(ReflectorStateTest, ANeedThatArisesDuringAStepOutlivesIt) {
  reconnect();
  go();
  state_.rejoin();
  during_ = [this](Step) { state_.rejoin(); };
  EXPECT_EQ(go(), "join join state hello ");
  state_.gap(90);
  during_ = [this](Step) { state_.gap(91); };
  EXPECT_EQ(go(), "state hello state hello ");
  // The join itself had to reconnect: on which connection it was answered is not known.
  state_.rejoin();
  during_ = [this](Step) { reconnect(); };
  EXPECT_EQ(go(), "join hello join state hello ");
  // The connection is lost, and no other made, behind the answer to the join.
  state_.rejoin();
  during_ = [this](Step) { state_.disconnected(); };
  EXPECT_EQ(go(), "join hello join state hello ");
  EXPECT_TRUE(state_.in_step());
}

// Events flow from the join on: a state that was taken before misses what happened in between.
TEST_F(ReflectorStateTest, AReconnectWhileTheStateIsTakenMakesItTakenAgain) {
  reconnect();
  during_ = [this](Step) { during_ = [this](Step) { during_ = [this](Step) { reconnect(); }; }; };
  EXPECT_EQ(go(), "hello join state hello join state hello ");
}

TEST_F(ReflectorStateTest, AGapTakesTheStateWithoutAJoin) {
  reconnect();
  go();
  state_.gap(90);
  EXPECT_FALSE(state_.in_step());
  EXPECT_EQ(go(), "state hello ");
  EXPECT_EQ(state_.revision(), 90u);
}

// The controllers have given it up, and say so in hello.
TEST_F(ReflectorStateTest, HelloTellsThatAJoinIsNeeded) {
  reconnect();
  go();
  joined_on_ = 0;
  now_ms_ += kHelloMs;
  EXPECT_EQ(go(), "hello failed");
  EXPECT_EQ(go(), kFirst);
  // Should they never count it as joined, it asks less and less often.
  counted_ = false;
  state_.rejoin();
  EXPECT_EQ(go(), "join state hello failed");
  for (int i = 0; i < 20; ++i) EXPECT_EQ(go(), "hello join state hello failed");
  EXPECT_EQ(state_.rest_ms(now_ms_), kHelloMs);
}

TEST_F(ReflectorStateTest, ARefusedJoinIsTriedNowAndThen) {
  reconnect();
  EXPECT_EQ(go({0, -E_XCE_PERM}), "hello join failed");
  EXPECT_TRUE(state_.refused());
  EXPECT_EQ(state_.rest_ms(now_ms_), 5 * kHelloMs);
  EXPECT_EQ(go({-E_XCE_NOT_READY}), "hello failed");
  EXPECT_FALSE(state_.refused());
  EXPECT_EQ(go(), kFirst);
}

// New pushes come as soon as the controllers have taken a join, and would hide that older ones are
// missing: only those in step count.
TEST_F(ReflectorStateTest, PushesResumeWhereTheyHadComeBeforeTheJoin) {
  reconnect();
  state_.pushed(75);
  EXPECT_EQ(state_.revision(), 0u) << "nothing was ever had";
  go();
  state_.pushed(80);
  reconnect();
  EXPECT_EQ(go({0, -E_XCE_NOT_READY}), "hello join failed");  // taken, but its answer is lost
  state_.pushed(95);
  during_ = [this](Step) { during_ = [this](Step) { state_.pushed(96); }; };
  go();
  EXPECT_EQ(state_.revision(), 80u);
  state_.pushed(81);  // the first of those that were missing
  EXPECT_EQ(state_.revision(), 81u);
}

TEST_F(ReflectorStateTest, ARejoinThatIsNoLongerNeededIsLeftOut) {
  reconnect();
  go();
  state_.rejoin();
  state_.cancel_rejoin();
  EXPECT_EQ(go(), "");
  state_.rejoin();
  reconnect();
  state_.cancel_rejoin();
  EXPECT_EQ(go(), kFirst) << "the new connection needs one all the same";
}

// `xce wait`: a loss is told by the connection alone.
class WithoutHellos : public ReflectorStateTest {
 protected:
  WithoutHellos() : ReflectorStateTest(0) {}
};

TEST_F(WithoutHellos, ALostConnectionNeedsAJoin) {
  reconnect();
  EXPECT_EQ(go(), "join state ");
  EXPECT_TRUE(state_.in_step());
  now_ms_ += 1'000'000;
  EXPECT_EQ(go(), "");
  state_.disconnected();
  EXPECT_FALSE(state_.in_step());
  during_ = [this](Step) { reconnect(); };
  EXPECT_EQ(go(), "join join state ");
}

}  // namespace
}  // namespace xce::client
