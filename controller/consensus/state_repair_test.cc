// Nodes whose states differ: the alarm, and the repair from a snapshot.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "controller/consensus/test_cluster.h"

namespace xce::consensus {
namespace {

class WrongState : public ::testing::Test {
 protected:
  void SetUp() override {
    for (const auto& node : cluster_.nodes()) node->makes_digests = true;
    cluster_.start_all();
    ASSERT_NE(cluster_.settle(), nullptr);
    write("first");
    ASSERT_TRUE(cluster_.wait_until_equal());
  }
  void write(const std::string& entry) { cluster_.propose(*cluster_.wait_for_leader(), entry); }
  TestNode& standby(NodeId nth = 1) {
    return cluster_.node((cluster_.leader()->id() + nth - 1) % 3 + 1);
  }
  static void corrupt(TestNode& node, const std::string& with = "wrong") {
    node.applied.begin()->second.second = with;
  }
  static LogStatus status(const TestNode& node) { return node.consensus->log(); }
  void expect_repair_of(TestNode& node) {
    ASSERT_TRUE(cluster_.run_until([&] { return node.restores == 1; }));
    ASSERT_TRUE(cluster_.wait_until_equal());
    EXPECT_EQ(node.entries(), (std::vector<std::string>{"first", "second"}));
    EXPECT_FALSE(status(node).state_diverged);
    for (const auto& each : cluster_.nodes()) {
      const std::string named = "controller " + std::to_string(node.id()) + " differs";
      EXPECT_TRUE(cluster_.run_until(
          [&] { return status(*each).state_alarm.find(named) != std::string::npos; }));
      EXPECT_EQ(status(*each).state_mismatches, 1U);
      EXPECT_EQ(each->restores, each.get() == &node ? 1 : 0);
    }
  }

  TestCluster cluster_{3};
};

TEST_F(WrongState, EqualStatesRaiseNoAlarm) {
  for (int i = 0; i < 20; ++i) write("more");
  ASSERT_TRUE(cluster_.wait_until_equal());
  for (const auto& node : cluster_.nodes()) EXPECT_EQ(status(*node).state_alarm, "");
}

TEST_F(WrongState, AStandbyIsRepairedAndStaysSoAfterARestart) {
  TestNode& wrong = standby();
  corrupt(wrong);
  write("second");
  expect_repair_of(wrong);
  wrong.kill();
  ASSERT_TRUE(cluster_.start(wrong.id()).ok());
  write("third");
  EXPECT_TRUE(cluster_.wait_until_equal());
  EXPECT_EQ(status(wrong).state_mismatches, 0U);
}

TEST_F(WrongState, ARestartDoesNotEndTheRepair) {
  TestNode& wrong = standby();
  corrupt(wrong);
  write("second");
  ASSERT_TRUE(cluster_.run_until([&] { return status(wrong).state_diverged; }));
  wrong.kill();
  ASSERT_TRUE(cluster_.start(wrong.id()).ok());
  EXPECT_TRUE(status(wrong).state_diverged);
  EXPECT_TRUE(cluster_.run_until([&] { return !status(wrong).state_diverged; }));
  EXPECT_TRUE(cluster_.wait_until_equal());
}

TEST_F(WrongState, ThePrimaryGivesUpItsRoleAndIsRepaired) {
  TestNode& wrong = *cluster_.leader();
  corrupt(wrong);
  write("second");
  ASSERT_TRUE(cluster_.run_until([&] { return status(wrong).state_diverged; }));
  EXPECT_FALSE(wrong.leads());
  expect_repair_of(wrong);
  EXPECT_NE(cluster_.leader(), &wrong);
}

TEST_F(WrongState, WithoutAMajorityThereIsAnAlarmAndNoRepair) {
  corrupt(standby(1), "wrong");
  corrupt(standby(2), "also wrong");
  write("second");
  for (const auto& node : cluster_.nodes()) {
    ASSERT_TRUE(cluster_.run_until([&] { return status(*node).state_mismatches == 1; }));
    EXPECT_NE(status(*node).state_alarm.find("no majority"), std::string::npos);
  }
  EXPECT_EQ(cluster_.propose(*cluster_.leader(), "third").kind, ProposalResult::kApplied);
  for (const auto& node : cluster_.nodes()) EXPECT_FALSE(status(*node).state_diverged);
}

}  // namespace
}  // namespace xce::consensus
