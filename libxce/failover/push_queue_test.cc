#include "libxce/failover/push_queue.h"

#include <gtest/gtest.h>

#include <string>

namespace xce::client {
namespace {

constexpr size_t kBatchWords = 1000;
constexpr size_t kThreeBatches = 3 * (kBatchWords * sizeof(uint64_t) + sizeof(PushQueue::Item));

class PushQueueTest : public testing::Test {
 protected:
  static PushLimits limits(bool whole_batches = false) {
    return {kThreeBatches, /*age_ms=*/10'000, /*urgent_ms=*/100, whole_batches};
  }
  void add(uint64_t revision, int64_t now_ms = 0) {
    queue_.add_batch(Words(kBatchWords), revision, now_ms);
  }
  PushQueue::Action action(const std::string& name) {
    return [this, name] { ran_ = name; };
  }
  // Takes one item, and describes it as "7", "gap7" or an action's name.
  std::string take(int64_t now_ms) {
    const PushQueue::Item item = queue_.take(now_ms);
    if (item.kind != PushQueue::Item::Kind::kAction)
      return (item.kind == PushQueue::Item::Kind::kGap ? "gap" : "") +
             std::to_string(item.revision);
    item.action();
    return ran_;
  }
  std::string take_all(int64_t now_ms) {
    std::string all;
    while (!queue_.empty()) all += (all.empty() ? "" : " ") + take(now_ms);
    EXPECT_EQ(queue_.bytes(), 0U);
    return all;
  }

  PushQueue queue_{limits()};
  std::string ran_;
};

TEST_F(PushQueueTest, KeepsTheOrderOfBatchesAndActions) {
  add(1);
  queue_.add_action(action("a"));
  add(2);
  queue_.add_urgent_action(action("b"));
  add(3);
  EXPECT_EQ(take_all(0), "1 a 2 b 3");
}

TEST_F(PushQueueTest, AnOverflowLeavesAGapBeforeEachActionAndKeepsTheNewBatch) {
  add(1);
  add(2);
  queue_.add_urgent_action(action("a"));
  add(3);
  add(4);
  EXPECT_EQ(take_all(0), "gap2 a gap3 4");
}

TEST_F(PushQueueTest, AFloodNeverExceedsTheLimitAndLeavesOneGap) {
  for (uint64_t revision = 1; revision <= 1000; ++revision) {
    add(revision);
    ASSERT_LE(queue_.bytes(), kThreeBatches);
  }
  EXPECT_EQ(take_all(0), "gap999 1000");
}

TEST_F(PushQueueTest, ASingleBatchMayExceedTheLimit) {
  queue_.add_batch(Words(10 * kBatchWords), 1, 0);
  EXPECT_EQ(take_all(0), "1");
}

TEST_F(PushQueueTest, ABatchThatIsTooOldTurnsTheWholeBacklogIntoAGap) {
  add(1, 0);
  add(2, 0);
  add(3, 9000);
  EXPECT_EQ(take(9999), "1");
  EXPECT_EQ(take_all(10'000), "gap3");
  add(4, 10'000);
  EXPECT_EQ(take_all(10'000), "4");
}

TEST_F(PushQueueTest, ABatchIsInterruptedWhenItGetsTooOld) {
  add(1, 0);
  EXPECT_EQ(take(0), "1");
  EXPECT_FALSE(queue_.interrupt_batch(9999));
  EXPECT_TRUE(queue_.interrupt_batch(10'000));
  EXPECT_EQ(take_all(10'000), "gap1");
}

TEST_F(PushQueueTest, AnUrgentActionHurriesOnlyTheBatchesBeforeIt) {
  add(1);
  add(2);
  queue_.add_urgent_action(action("a"));
  add(3);
  EXPECT_EQ(take(0), "1");
  EXPECT_FALSE(queue_.interrupt_batch(99));
  EXPECT_TRUE(queue_.interrupt_batch(100));
  EXPECT_EQ(take_all(5000), "gap2 a 3");
}

TEST_F(PushQueueTest, AnOrdinaryActionHurriesNothing) {
  add(1);
  add(2);
  queue_.add_action(action("a"));
  EXPECT_EQ(take(0), "1");
  EXPECT_EQ(take_all(5000), "2 a");
}

TEST_F(PushQueueTest, AThreadThatWakesLateStillGetsItsTime) {
  add(1, 0);
  queue_.add_urgent_action(action("a"));
  EXPECT_EQ(take_all(5000), "1 a");
}

TEST_F(PushQueueTest, SeveralUrgentActionsDoNotAddUpTheirDelays) {
  add(1);
  queue_.add_urgent_action(action("a"));
  add(2);
  queue_.add_urgent_action(action("b"));
  EXPECT_EQ(take(0), "1");
  EXPECT_EQ(take_all(100), "a gap2 b");
}

TEST_F(PushQueueTest, WholeBatchesAreNeverInterrupted) {
  PushQueue queue(limits(/*whole_batches=*/true));
  queue.add_batch(Words(1), 1, 0);
  queue.add_batch(Words(1), 2, 0);
  queue.take(0);
  queue.add_urgent_action([] {});
  EXPECT_FALSE(queue.interrupt_batch(0));
  EXPECT_FALSE(queue.interrupt_batch(100));
  EXPECT_EQ(queue.take(100).kind, PushQueue::Item::Kind::kGap);
}

TEST_F(PushQueueTest, AStopKeepsOnlyTheActions) {
  add(1);
  add(2);
  queue_.add_urgent_action(action("a"));
  EXPECT_EQ(take(0), "1");
  queue_.stop();
  add(3);
  EXPECT_TRUE(queue_.interrupt_batch(0));
  EXPECT_EQ(take_all(0), "a");
}

}  // namespace
}  // namespace xce::client
