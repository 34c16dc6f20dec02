// What a controller sends while it applies a long entry.
#include <gtest/gtest.h>

#include <cstdint>

#include "controller/consensus/test_raft.h"

namespace xce::consensus {
namespace {

class KeepAlive : public LeaderFixture {
 protected:
  // Node 2 leads the next term, and sends a heartbeat that follows this index.
  void hear_next_leader(uint64_t index) {
    xce_core_message heartbeat{};
    heartbeat.type = XCE_MSG_APPEND_ENTRIES;
    heartbeat.peer = 2;
    heartbeat.term = kTerm + 1;
    heartbeat.prev_log_index = index;
    heartbeat.prev_log_term = kTerm;
    EXPECT_TRUE(raft_.receive_entries(heartbeat));
    settle();
    hand_.sent.clear();
  }
};

TEST_F(KeepAlive, ALeaderSendsOneHeartbeatPerInterval) {
  raft_.keep_alive();
  raft_.keep_alive();
  EXPECT_EQ(hand_.sent.size(), 2u);
  pass_ms(options_.heartbeat_ms);
  raft_.keep_alive();
  EXPECT_EQ(hand_.sent.size(), 4u);
}

TEST_F(KeepAlive, AHeartbeatFollowsWhatItsReceiverHasAcknowledged) {
  submit();
  acknowledge(3);
  raft_.keep_alive();
  EXPECT_EQ(hand_.last_sent(3, XCE_MSG_APPEND_ENTRIES)->prev_log_index, last_index());
  ASSERT_NE(hand_.last_sent(2, XCE_MSG_APPEND_ENTRIES), nullptr);
  EXPECT_EQ(hand_.last_sent(2, XCE_MSG_APPEND_ENTRIES)->prev_log_index, last_index() - 1);
}

TEST_F(KeepAlive, AFollowerRepeatsItsAcknowledgement) {
  hear_next_leader(last_index());
  raft_.keep_alive();
  ASSERT_EQ(hand_.sent.size(), 1u);
  const xce_core_message* const result = hand_.last_sent(2, XCE_MSG_APPEND_ENTRIES_RESULT);
  ASSERT_NE(result, nullptr);
  EXPECT_EQ(result->term, kTerm + 1);
  EXPECT_EQ(result->rejected, 0u);
}

TEST_F(KeepAlive, AFollowerDoesNotRepeatARejection) {
  hear_next_leader(last_index() + 5);
  raft_.keep_alive();
  EXPECT_TRUE(hand_.sent.empty());
}

}  // namespace
}  // namespace xce::consensus
