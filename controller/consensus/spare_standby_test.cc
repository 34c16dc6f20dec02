// A standby that a commit does not need gets its entries later, in batches (core/standby_order.h).
#include <gtest/gtest.h>

#include <cstdint>

#include "controller/consensus/log/memory_log.h"
#include "controller/consensus/test_raft.h"

namespace xce::consensus {
namespace {

using SpareStandby = LeaderFixture;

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
