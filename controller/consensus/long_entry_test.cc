// A standby applies an entry that takes far longer than one turn of its loop may.
#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "controller/consensus/hand_driven.h"
#include "controller/consensus/log/memory_log.h"
#include "controller/consensus/node.h"
#include "controller/consensus/test_cluster.h"

namespace xce::consensus {
namespace {

constexpr int kRecordsOfLongEntry = 100, kRecordsPerSlice = 4;
constexpr uint64_t kLongIndex = 2, kLastIndex = 3;

class LongEntry : public testing::Test, public StateMachine, public Listener {
 protected:
  LongEntry() {
    options_.self = 3;
    for (NodeId id = 1; id <= 3; ++id)
      options_.peers.push_back({id, "127.0.0.1", static_cast<uint16_t>(id)});
    options_.data_dir = directory_.path() + "/node";
    node_ = std::make_unique<Node>(std::make_unique<HandDriven>(&hand_), options_, this, this);
    EXPECT_TRUE(node_->start().ok());

    const std::string data = pad_entry("x");
    const std::vector<xce_core_entry> entries(kLastIndex - 1,
                                              {1, XCE_ENTRY_COMMAND, data.data(), data.size()});
    xce_core_message append{};
    append.type = XCE_MSG_APPEND_ENTRIES;
    append.term = append.prev_log_index = append.prev_log_term = append.leader_commit = 1;
    append.entries = entries.data();
    append.n_entries = static_cast<unsigned>(entries.size());
    hand_.deliver(1, append);
    hand_.finish_writes();
    heartbeat(1, 1);
  }
  ~LongEntry() override { node_.reset(); }

  void heartbeat(NodeId from, uint64_t term) {
    xce_core_message message{};
    message.type = XCE_MSG_APPEND_ENTRIES;
    message.term = term;
    message.prev_log_term = 1;
    message.prev_log_index = message.leader_commit = kLastIndex;
    hand_.deliver(from, message);
    hand_.finish_writes();
  }
  void finish_long_entry() {
    for (int turn = 0; turn < kRecordsOfLongEntry && node_->is_applying(); ++turn) hand_.turn();
    ASSERT_EQ(records_, kRecordsOfLongEntry);
  }

  void apply(uint64_t index, uint64_t /*term*/, std::string_view /*entry*/) override {
    for (; index == kLongIndex && records_ < kRecordsOfLongEntry; ++records_) {
      hand_.clock_ns += options_.apply_slice_ns / kRecordsPerSlice;
      node_->keep_alive();
    }
  }
  void flush_to(uint64_t index) override { snapshots_.push_back(index); }
  void on_role(const RoleInfo& role) override { told_ = role; }
  void on_fatal(absl::Status /*status*/) override { EXPECT_EQ(records_, kRecordsOfLongEntry); }

  TestDirectory directory_;
  Options options_;
  Hand hand_;
  int records_ = 0;
  std::vector<uint64_t> snapshots_;
  RoleInfo told_;
  std::unique_ptr<Node> node_;
};

TEST_F(LongEntry, EachTurnAppliesOneSlice) {
  EXPECT_LE(records_, kRecordsPerSlice);
  while (records_ < kRecordsOfLongEntry) {
    ASSERT_TRUE(node_->is_applying());
    ASSERT_LT(node_->log().applied, kLongIndex);
    const int before = records_;
    hand_.turn();
    heartbeat(1, 1);
    ASSERT_GT(records_, before);
    ASSERT_LE(records_, before + kRecordsPerSlice);
  }
  EXPECT_EQ(node_->log().applied, kLongIndex) << "what has waited runs before the next entry";
  hand_.turn();
  EXPECT_EQ(node_->log().applied, kLastIndex);
  EXPECT_FALSE(hand_.busy);
}

TEST_F(LongEntry, ANewPrimaryIsAnsweredAtOnceButAnnouncedAfterTheEntry) {
  heartbeat(2, 2);
  ASSERT_TRUE(node_->is_applying());
  EXPECT_NE(hand_.last_sent(2, XCE_MSG_APPEND_ENTRIES_RESULT), nullptr);
  EXPECT_EQ(told_.leader, 1u);
  finish_long_entry();
  EXPECT_EQ(told_.leader, 2u);
}

TEST_F(LongEntry, ASnapshotWaitsForTheEntry) {
  node_->backup([](const auto& /*backup*/) {});
  hand_.turn();
  EXPECT_TRUE(snapshots_.empty());
  finish_long_entry();
  EXPECT_EQ(snapshots_, std::vector<uint64_t>{kLongIndex});
}

TEST_F(LongEntry, StoppingFinishesTheEntry) {
  ASSERT_TRUE(node_->is_applying());
  node_->stop();
  EXPECT_EQ(records_, kRecordsOfLongEntry);
}

TEST_F(LongEntry, AFailureFinishesTheEntry) {
  ASSERT_TRUE(node_->is_applying());
  node_->fail(absl::UnavailableError("the disk has failed"));
  EXPECT_FALSE(node_->is_applying());
}

}  // namespace
}  // namespace xce::consensus
