// A standby that a commit does not need gets its entries later, in batches (core/standby_order.h).
#include <gtest/gtest.h>

#include <cstdint>

#include "controller/consensus/log/memory_log.h"
#include "controller/consensus/test_raft.h"

namespace xce::consensus {
namespace {

// Node 1 leads three nodes. Node 3 acknowledged the first entry of the term before node 2.
class SpareStandby : public RaftFixture {
 protected:
  SpareStandby() : RaftFixture(3) {
    pass_ms(1000);
    raft_.on_timeout();
    for (const bool pre_vote : {true, false}) {
      xce_core_message vote{};
      vote.type = XCE_MSG_REQUEST_VOTE_RESULT;
      vote.peer = 2;
      vote.term = kTerm;
      vote.pre_vote = pre_vote;
      vote.vote_granted = true;
      raft_.receive(vote, "a vote");
      settle();
    }
    EXPECT_TRUE(raft_.leads());
    acknowledge(3);
    acknowledge(2);
    hand_.sent.clear();
  }

  void submit() {
    raft_.submit({{kTerm, XCE_ENTRY_COMMAND, pad_entry("x")}});
    settle();
    EXPECT_TRUE(failure_.ok()) << failure_;
  }
  void acknowledge(NodeId standby) {
    xce_core_message result{};
    result.type = XCE_MSG_APPEND_ENTRIES_RESULT;
    result.version = 2;
    result.peer = standby;
    result.term = kTerm;
    result.last_log_index = last_index();
    result.features = 1;
    result.capacity = UINT16_MAX;
    raft_.receive(result, "an acknowledgement");
  }
  uint64_t last_index() { return raft_.log().memory().last_index(); }
  unsigned entries_sent_to(NodeId standby) const {
    unsigned entries = 0;
    for (const auto& [to, message] : hand_.sent)
      if (to == standby && message.raft.type == XCE_MSG_APPEND_ENTRIES)
        entries += message.raft.n_entries;
    return entries;
  }

  static constexpr uint64_t kTerm = 2;
};

TEST_F(SpareStandby, GetsItsEntriesAfterTheDelay) {
  submit();
  submit();
  EXPECT_EQ(entries_sent_to(3), 2u);
  EXPECT_EQ(entries_sent_to(2), 0u);
  EXPECT_LT(raft_.commit(), last_index() - 1) << "only the primary has stored them";
  EXPECT_EQ(raft_.timeout_at_ms(), raft_.now_ms() + options_.spare_delay_ms);
  pass_ms(options_.spare_delay_ms);
  raft_.on_timeout();
  EXPECT_EQ(entries_sent_to(2), 2u);
  EXPECT_GT(raft_.timeout_at_ms(), raft_.now_ms());
}

TEST_F(SpareStandby, ReplacesAStandbyThatStalls) {
  submit();
  pass_ms(options_.spare_delay_ms);
  raft_.on_timeout();
  acknowledge(2);
  EXPECT_EQ(raft_.commit(), last_index());
  acknowledge(3);
  hand_.sent.clear();
  submit();
  EXPECT_EQ(entries_sent_to(2), 1u);
  EXPECT_EQ(entries_sent_to(3), 0u);
}

TEST_F(SpareStandby, GetsEverySixteenthEntryAtOnceWithThoseBeforeIt) {
  for (int i = 0; i < 15; ++i) submit();
  EXPECT_EQ(entries_sent_to(2), 0u);
  submit();
  EXPECT_EQ(entries_sent_to(2), 16u);
}

TEST(StandbyOrder, OnlyUsableStandbysMakeAnotherSpare) {
  StandbyOrder order;
  for (const uint64_t id : {2, 3, 4, 5}) order.acknowledged(id, 10);
  const auto all = [](uint64_t) { return true; };
  EXPECT_FALSE(order.is_spare(3, 2, all));
  EXPECT_TRUE(order.is_spare(4, 2, all));
  EXPECT_FALSE(order.is_spare(4, 2, [](uint64_t id) { return id != 2; }));
  EXPECT_FALSE(order.is_spare(6, 2, all)) << "it has acknowledged nothing";
  order.acknowledged(5, 11);
  EXPECT_FALSE(order.is_spare(5, 2, all));
  EXPECT_TRUE(order.is_spare(3, 2, all));
}

}  // namespace
}  // namespace xce::consensus
