#include "scheduler/pools/keeper.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "model/configuration/pool_rules.h"

namespace xce::sched {
namespace {

using State = InstanceState;

// The provider timeout and the list delay are 60 s each.
class KeeperTest : public ::testing::Test {
 protected:
  KeeperTest() {
    record.pool.name = "p";
    record.pool = with_defaults(record.pool);
  }
  // Makes an intent, and enters it in the log.
  std::string intend(Keeper* by) {
    InstanceChange start;
    EXPECT_TRUE(by->intend(record.pool, "u", now_ms, &start));
    Instance instance;
    instance.phase = InstancePhase::kStarting;
    instance.key = start.key;
    record.members.push_back({"p-1"});
    record.members.back().instance = std::move(instance);
    return start.key;
  }
  std::string inherit() {
    Keeper earlier;
    return intend(&earlier);
  }
  void set(InstancePhase phase, bool confirmed) {
    Instance instance = record.members[0].instance;
    instance.phase = phase;
    instance.started_ms = confirmed ? 1 : 0;
    record.members[0].instance = std::move(instance);
  }
  // The calls that begin after that time.
  std::string step(int64_t after_ms = 0) {
    now_ms += after_ms;
    std::string text;
    for (const ProviderCall& call : keeper.step({record}, now_ms)) {
      text += (text.empty() ? "" : " ") + std::string(name_of(call.action));
      calls[name_of(call.action)] = call;
    }
    return text;
  }
  // What the log is told after the answer.
  std::string answer(const std::string& action, const ProviderAnswer& answer) {
    keeper.answered(calls.at(action), answer, now_ms);
    return told();
  }
  std::string answer(const std::string& action, const std::string& key, State state) {
    return answer(action, {"", {{key, state}}});
  }
  std::string told() {
    std::string text;
    for (const InstanceChange& change : keeper.take_changes(100))
      text += (text.empty() ? "" : " ") + std::string(name_of(change.action));
    return text;
  }

  Keeper keeper;
  PoolRecord record;
  std::map<std::string, ProviderCall> calls;
  int64_t now_ms = 5'000'000;
};

TEST_F(KeeperTest, CallsStartOnceAndOnlyAfterTheIntentIsInTheLog) {
  intend(&keeper);
  const auto members = std::exchange(record.members, {});
  EXPECT_EQ(step(), "list");
  record.members = members;
  EXPECT_EQ(step(5000), "start");
  EXPECT_EQ(calls["start"].deadline_ms, now_ms + 55'000);
  EXPECT_EQ(answer("start", {"timed out"}), "error");
  EXPECT_EQ(step(1000), "");
}

TEST_F(KeeperTest, CancelsAnIntentAfterALongPause) {
  intend(&keeper);
  EXPECT_EQ(step(5001), "list");
  EXPECT_EQ(told(), "cancel");
}

TEST_F(KeeperTest, ReportsWhatAStartAnswers) {
  const std::string first = intend(&keeper), second = intend(&keeper);
  intend(&keeper);
  step();
  EXPECT_EQ(answer("start", {"", {{first, State::kRunning}, {second, State::kFailed}}}),
            "started failed");
}

TEST_F(KeeperTest, AStartWithoutTimeIsNoFailureWhileOthersSucceed) {
  const auto late = [](const std::string& key) {
    return InstanceReport{key, State::kFailed, "", "", "throttled", "", /*retry=*/true};
  };
  const std::string first = intend(&keeper), second = intend(&keeper);
  step();
  EXPECT_EQ(answer("start", {"", {late(first), {second, State::kRunning}}}), "cancel started");
  const std::string third = intend(&keeper);
  step(1000);
  EXPECT_EQ(answer("start", {"", {late(third)}}), "failed");
}

TEST_F(KeeperTest, PassesOnWhyAnInstanceHasEnded) {
  const std::string key = inherit();
  set(InstancePhase::kStarting, true);
  step();
  keeper.answered(calls.at("list"), {"", {{key, State::kStopped, "", "", "no disk"}}}, now_ms);
  EXPECT_EQ(keeper.take_changes(1).at(0).reason.text(),
            "the instance of host p-1 ended, or was never started: no disk");
}

TEST_F(KeeperTest, NeverStartsAnInheritedIntentAndWaitsOutItsDeadlineAndTheListDelay) {
  inherit();
  EXPECT_EQ(step(), "list");
  EXPECT_EQ(answer("list", {}), "");
  EXPECT_EQ(step(119'999), "list");
  now_ms += 10'000;
  EXPECT_EQ(answer("list", {}), "");
  EXPECT_EQ(step(2000), "list");
  EXPECT_EQ(answer("list", {"broken"}), "error");
  EXPECT_EQ(step(10'000), "list");
  EXPECT_EQ(answer("list", {}), "gone");
}

TEST_F(KeeperTest, LearnsOfALostReplyFromTheList) {
  const std::string key = inherit();
  step();
  EXPECT_EQ(answer("list", key, State::kUnknown), "");
  step(200'000);
  EXPECT_EQ(answer("list", key, State::kUnknown), "");
  step(2000);
  EXPECT_EQ(answer("list", key, State::kRunning), "started");
}

TEST_F(KeeperTest, AStopNeverOvertakesAStart) {
  const std::string key = inherit();
  set(InstancePhase::kStopping, /*confirmed=*/false);
  EXPECT_EQ(step(), "list");
  EXPECT_EQ(step(119'999), "");
  EXPECT_EQ(step(1), "stop");
  EXPECT_EQ(answer("stop", key, State::kStopped), "gone");
}

TEST_F(KeeperTest, RepeatsAStopUntilTheInstanceIsGone) {
  const std::string key = inherit();
  set(InstancePhase::kStopping, /*confirmed=*/true);
  EXPECT_EQ(step(), "stop list");
  EXPECT_EQ(answer("stop", {"broken"}), "error");
  EXPECT_EQ(step(5000), "stop");
  EXPECT_EQ(answer("stop", key, State::kStopping), "");
  EXPECT_EQ(answer("list", {}), "");
  EXPECT_EQ(step(55'000), "stop list");
  EXPECT_EQ(answer("list", {}), "gone");
}

TEST_F(KeeperTest, TrustsAWorkerThatAnswersMoreThanAList) {
  const std::string key = inherit();
  set(InstancePhase::kRunning, /*confirmed=*/true);
  record.members[0].answers = true;
  step();
  EXPECT_EQ(answer("list", key, State::kStopped), "");
  EXPECT_EQ(step(29'999), "");
  keeper.list_soon();
  EXPECT_EQ(step(), "list");
  EXPECT_EQ(answer("list", {"", {{key, State::kRunning, "", "", "", "reclaimed"}}}), "notice");
}

TEST_F(KeeperTest, ReportsStraysAndIgnoresOtherInstances) {
  step();
  const std::string prefix = key_prefix_of(record.pool);
  EXPECT_EQ(answer("list", {"",
                            {{"xce-ffffffffffffffff-1", State::kRunning},
                             {prefix + "ended", State::kStopped},
                             {prefix + "lost", State::kRunning}}}),
            "stray");
}

TEST_F(KeeperTest, AnInstanceThatAnotherSchedulerStartedDuringAListIsNotAStray) {
  step();
  const std::string key = inherit();
  keeper.answered(calls.at("list"), {"", {{key, State::kRunning}}}, now_ms);
  step();  // this scheduler is active again
  EXPECT_EQ(told(), "");
}

TEST_F(KeeperTest, AnOutdatedListDoesNotMakeAStoppedInstanceAStray) {
  EXPECT_EQ(step(), "list");
  const std::string key = inherit();
  set(InstancePhase::kStopping, /*confirmed=*/true);
  EXPECT_EQ(step(), "stop");
  EXPECT_EQ(answer("stop", key, State::kStopped), "gone");
  record.members.clear();
  step();
  EXPECT_EQ(answer("list", key, State::kRunning), "");
  EXPECT_EQ(step(59'000), "list");
  EXPECT_EQ(answer("list", key, State::kRunning), "");
  EXPECT_EQ(step(30'000), "list");
  EXPECT_EQ(answer("list", key, State::kRunning), "stray");
}

TEST_F(KeeperTest, AListThatLacksAnAdoptedHostProvesNothing) {
  inherit();
  set(InstancePhase::kRunning, /*confirmed=*/true);
  Instance adopted = record.members[0].instance;
  adopted.key = key_prefix_of(record.pool) + "adopted-7-0";
  record.members[0].instance = adopted;
  step();
  answer("list", {});
  EXPECT_EQ(step(600'000), "list");
  EXPECT_EQ(answer("list", {}), "");
}

TEST_F(KeeperTest, ANewEpochNeedsAListThatBeganInIt) {
  step();
  keeper.list_soon(/*new_epoch=*/true);
  answer("list", {});
  EXPECT_FALSE(keeper.has_listed(record.pool));
  EXPECT_EQ(step(), "list");
  answer("list", {});
  keeper.list_soon();
  EXPECT_TRUE(keeper.has_listed(record.pool));
}

TEST_F(KeeperTest, NewSettingsNeedANewList) {
  step();
  answer("list", {"unknown region"});
  record.pool.settings = {"region=right"};
  EXPECT_FALSE(keeper.has_listed(record.pool));
  EXPECT_EQ(step(), "list");
  EXPECT_FALSE(keeper.has_listed(record.pool));
  answer("list", {});
  intend(&keeper);
  EXPECT_EQ(step(), "start");
}

TEST_F(KeeperTest, AnIntentFailsIfItWasMadeBeforeAListHadWorked) {
  step();
  answer("list", {"broken"});
  intend(&keeper);
  const auto members = std::exchange(record.members, {});
  EXPECT_EQ(step(10'000), "list");
  answer("list", {});
  record.members = members;
  EXPECT_EQ(step(), "");
  EXPECT_EQ(told(), "failed");
  record.members.clear();
  EXPECT_EQ(step(30'000), "list");
  answer("list", {"broken again"});
  intend(&keeper);
  EXPECT_EQ(step(), "start");
}

TEST_F(KeeperTest, BoundsTheCallsOfAHangingProvider) {
  for (int i = 0; i < 16; ++i) {
    intend(&keeper);
    step();
  }
  InstanceChange start;
  EXPECT_FALSE(keeper.intend(record.pool, "u", now_ms, &start));
}

}  // namespace
}  // namespace xce::sched
