#include "controller/consensus/peers/outbox.h"

#include "controller/consensus/peers/test_transport.h"

namespace xce::consensus {
namespace {

std::string ping(int64_t clock_ms) {
  std::string frame;
  append_ping_frame(clock_ms, &frame);
  return frame;
}

class OutboxTest : public testing::Test {
 protected:
  OutboxTest() { outbox_.open(std::make_unique<RecordingTransport>(&sent_)); }

  RecordingTransport::Sent sent_;
  Outbox outbox_;
};

TEST_F(OutboxTest, NothingLeavesBeforeTheVoteIsOnDisk) {
  outbox_.send(2, ping(1));
  EXPECT_EQ(sent_.size(), 1u);
  outbox_.hold_until(7);
  outbox_.send(2, ping(2));
  outbox_.hold_until(9);
  outbox_.send(3, ping(3));
  outbox_.on_durable(6);
  EXPECT_EQ(sent_.size(), 1u);
  outbox_.on_durable(8);
  ASSERT_EQ(sent_.size(), 2u);
  EXPECT_EQ(sent_[1].second.clock_ms, 2);
  outbox_.send(2, ping(4));
  EXPECT_EQ(sent_.size(), 2u) << "behind the one that waits";
  outbox_.on_durable(9);
  ASSERT_EQ(sent_.size(), 4u);
  EXPECT_EQ(sent_[2].first, 3u);
  EXPECT_EQ(sent_[3].second.clock_ms, 4);
}

TEST_F(OutboxTest, DeferredFramesKeepTheirOrder) {
  outbox_.defer(2, ping(1));
  outbox_.defer(3, ping(2));
  EXPECT_TRUE(sent_.empty());
  outbox_.send(2, ping(3));
  outbox_.send_deferred();
  outbox_.send_deferred();
  std::vector<int64_t> order;
  for (const auto& [to, message] : sent_) order.push_back(message.clock_ms);
  EXPECT_EQ(order, (std::vector<int64_t>{1, 3, 2}));
}

TEST_F(OutboxTest, FramesAreDeferredOnlyUpToALimit) {
  for (int i = 0; i < 20'000; ++i) outbox_.defer(2, ping(i));
  ASSERT_FALSE(sent_.empty());
  EXPECT_EQ(sent_.back().second.clock_ms + 1, sent_.size());
}

TEST_F(OutboxTest, WhatIsClearedNeverLeaves) {
  outbox_.hold_until(1);
  outbox_.send(2, ping(1));
  outbox_.clear();
  outbox_.on_durable(1);
  EXPECT_TRUE(sent_.empty());
}

}  // namespace
}  // namespace xce::consensus
