#include "controller/service/writes/writes.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "controller/service/testing/fake_replica.h"
#include "model/wire/codec.h"

namespace xce::service::testing {
namespace {

class WritesTest : public ::testing::Test {
 protected:
  WritesTest() {
    replica_.automatic = false;
    replica_.apply = [this](Index index, std::string_view bytes) {
      const Entry entry = wire::decode_entry(bytes);
      entries_.push_back(entry.commands.size());
      for (const Command& command : entry.commands) order_.push_back(command.who.user);
      last_ = {index, std::make_shared<std::vector<Result>>(entry.commands.size()), took_us_};
    };
  }
  void add(const std::string& user, uint64_t work_us, size_t bytes = 0) {
    Command command;
    command.who.role = Role::kUser;
    command.who.user = user;
    JobSpec spec;
    spec.comment = std::string(bytes, 'x');
    command.op = std::move(spec);
    Waiter waiter;
    waiter.conn = 1;
    writes_.add(std::move(command), waiter, work_us);
  }

  FakeReplica replica_;
  AppliedEntry last_;
  uint64_t took_us_ = 0;
  std::vector<Writes::Fate::Kind> fates_;
  std::vector<size_t> entries_;  // commands of each
  std::vector<std::string> order_;
  Writes writes_{&replica_,
                 [this](const Waiter&, const Writes::Fate& fate) { fates_.push_back(fate.kind); },
                 &last_};
};

TEST_F(WritesTest, AStallLastsFromTheProposalUntilAnyDecision) {
  add("ann", 100);
  writes_.propose(1000, 1);
  EXPECT_EQ(writes_.stalled_ms(), 0u);
  add("bob", 100);
  writes_.propose(8000, 1);
  EXPECT_EQ(writes_.stalled_ms(), 7000u);
  replica_.commit();
  writes_.propose(9000, 1);
  EXPECT_EQ(writes_.stalled_ms(), 0u);
}

TEST_F(WritesTest, AFloodOfOnePersonHoldsUpNobodyElse) {
  for (int i = 0; i < 10000; ++i) add("flood", 100);
  writes_.propose(1, 1);
  EXPECT_LE(replica_.waiting(), 5u) << "no more is under way than takes some milliseconds";
  add("ann", 100);
  replica_.commit();
  ASSERT_EQ(order_.size(), 10001u) << "the rest is proposed as the first is applied";
  const auto ann = std::find(order_.begin(), order_.end(), "ann") - order_.begin();
  EXPECT_LT(ann, 110) << "behind what was under way";
  for (const size_t commands : entries_) EXPECT_LE(commands, 20u);
}

TEST_F(WritesTest, AShortCommandWaitsForOnlyOneLongOne) {
  for (int i = 0; i < 10; ++i) add("flood", 3600);
  writes_.propose(1, 1);
  add("ann", 10);
  writes_.propose(1, 1);
  EXPECT_EQ(replica_.waiting(), 2u);
  replica_.commit();
  EXPECT_EQ(order_.at(1), "ann");
}

TEST_F(WritesTest, WhatTookLongerThanThoughtIsPaidFor) {
  for (int i = 0; i < 1000; ++i) add("slow", 1000);
  writes_.propose(1, 1);
  took_us_ = 1000000;  // each entry of 2 ms
  for (int i = 0; i < 50; ++i) add("ann", 1000);
  replica_.commit();
  const auto last = std::find(order_.rbegin(), order_.rend(), "ann") - order_.rbegin();
  EXPECT_GT(last, 900) << "all of hers came before the other's next";
}

TEST_F(WritesTest, ManyShareAnEntry) {
  for (int i = 0; i < 64; ++i) add("u" + std::to_string(i), 10);
  writes_.propose(1, 1);
  EXPECT_EQ(replica_.waiting(), 1u);
}

TEST_F(WritesTest, WhoSendsMoreThanIsTakenIsToldSo) {
  for (int i = 0; i < 30; ++i) add("flood", 10, 1 << 20);
  add("ann", 10, 1 << 20);
  EXPECT_GT(fates_.size(), 10u);
  for (const auto kind : fates_) EXPECT_EQ(kind, Writes::Fate::kBusy);
  writes_.propose(1, 1);
  replica_.commit();
  EXPECT_EQ(std::count(order_.begin(), order_.end(), "ann"), 1);
}

}  // namespace
}  // namespace xce::service::testing
