// An entry that ends the controllers: it is named, not tried for ever, skipped when an operator
// says so, and on all controllers in the same way. That a process died is played by its mark alone.
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <memory>
#include <string>

#include "controller/consensus/log/apply_mark.h"
#include "controller/consensus/log/log_store.h"
#include "controller/consensus/log/skipped_entries.h"
#include "controller/consensus/snapshots/snapshot_file.h"
#include "controller/consensus/test_cluster.h"

namespace xce::consensus {
namespace {

std::unique_ptr<ApplyMark> open_mark(const std::string& data_dir) {
  auto mark = ApplyMark::open(posix_file_system(), data_dir + "/" + kApplyMarkName);
  EXPECT_TRUE(mark.ok()) << mark.status();
  return *std::move(mark);
}

// As a process leaves it that died while it applied that entry, before any later one.
void die_at(const std::string& data_dir, uint64_t index, int times = 1) {
  for (int i = 0; i < times; i++) {
    const auto mark = open_mark(data_dir);
    mark->set_applied(index - 1);
    mark->begin(index);
  }
}

TEST(ApplyMark, RemembersWhichEntryEndedTheProcessAndHowOften) {
  const TestDirectory dir;
  open_mark(dir.path())->begin(7);
  EXPECT_EQ(open_mark(dir.path())->ended(), 7u);
  {
    const auto mark = open_mark(dir.path());
    EXPECT_EQ(mark->times(), 1u) << "a start that came to nothing changes nothing";
    mark->begin(6);
    mark->end(6);
    mark->begin(7);
  }
  {
    const auto mark = open_mark(dir.path());
    EXPECT_EQ(mark->ended(), 7u);
    EXPECT_EQ(mark->times(), 2u);
    EXPECT_EQ(mark->applied(), 6u);
    mark->begin(7);
    mark->end(7);
  }
  const auto mark = open_mark(dir.path());
  EXPECT_EQ(mark->ended(), 0u);
  EXPECT_EQ(mark->applied(), 7u);
}

TEST(ApplyMark, AFailedDiskUnderItEndsNobody) {
  const TestDirectory dir;
  const auto mark = open_mark(dir.path());
  mark->begin(1);
  mark->end(1);
  ASSERT_EQ(::truncate((dir.path() + "/" + kApplyMarkName).c_str(), 0), 0);  // a store now fails
  mark->begin(2);
  mark->end(2);
  EXPECT_EQ(mark->applied(), 2u);
}

TEST(CompareSkipped, WhoHasNotComeSoFarTakesItOverAndOthersDiffer) {
  EXPECT_EQ(compare_skipped({{}, 6}, {{7}, 9}).take_over, SkippedEntries{7});
  EXPECT_EQ(compare_skipped({{}, 7}, {{7}, 6}).applied_here, 7u);
  EXPECT_EQ(compare_skipped({{7}, 6}, {{}, 7}).applied_there, 7u);
  const SkipComparison later = compare_skipped({{7}, 9}, {{}, 6});  // it will take it over
  EXPECT_EQ(later.applied_there + later.applied_here, 0u);
  EXPECT_TRUE(later.take_over.empty());
}

class SkipTest : public testing::Test {
 protected:
  // Starts n nodes, has them apply ten entries, and stops them; the index of the fifth.
  uint64_t run_ten(unsigned n) {
    cluster_ = std::make_unique<TestCluster>(n);
    cluster_->start_all();
    uint64_t fifth = 0;
    for (int i = 1; i <= 10; i++) {
      const ProposalResult outcome =
          cluster_->propose(*cluster_->wait_for_leader(), "entry " + std::to_string(i));
      EXPECT_EQ(outcome.kind, ProposalResult::kApplied);
      if (i == 5) fifth = outcome.index;
    }
    EXPECT_TRUE(cluster_->wait_until_equal());
    for (const auto& node : cluster_->nodes()) node->kill();
    return fifth;
  }
  std::string data_dir(NodeId id) { return cluster_->options(id).data_dir; }
  TestNode& node(NodeId id) { return cluster_->node(id); }

  std::unique_ptr<TestCluster> cluster_;
};

TEST_F(SkipTest, AnEntryThatEndedTheProcessThreeTimesIsNamedAndNotTriedAgain) {
  const uint64_t bad = run_ten(1);
  die_at(data_dir(1), bad, 2);
  ASSERT_TRUE(cluster_->start(1).ok());
  ASSERT_NE(cluster_->wait_for_leader(), nullptr);
  EXPECT_EQ(node(1).applied.size(), 10u) << "twice may be chance";
  node(1).kill();
  die_at(data_dir(1), bad, 3);
  ASSERT_TRUE(cluster_->start(1).ok());
  ASSERT_TRUE(cluster_->run_until([&] { return !node(1).fatal.ok(); }));
  const std::string words = node(1).fatal.ToString();
  EXPECT_NE(words.find("log entry " + std::to_string(bad) + " (7 bytes)"), std::string::npos)
      << words;
  EXPECT_NE(words.find("--skip-entry " + std::to_string(bad)), std::string::npos) << words;
  EXPECT_EQ(node(1).applied.size(), 4u);
  node(1).kill();
  ASSERT_TRUE(cluster_->start(1).ok());
  ASSERT_NE(cluster_->wait_for_leader(), nullptr);
  EXPECT_EQ(node(1).applied.size(), 10u) << "who starts it again wants it tried again";
}

TEST_F(SkipTest, OnlyTheEntryThatEndedItCanBeSkipped) {
  const uint64_t bad = run_ten(1);
  EXPECT_TRUE(absl::IsFailedPrecondition(skip_entry(nullptr, data_dir(1), bad)));
  die_at(data_dir(1), bad);
  const absl::Status other = skip_entry(nullptr, data_dir(1), bad + 1);
  EXPECT_NE(other.ToString().find("only entry " + std::to_string(bad) + ", which crashed"),
            std::string::npos)
      << other;
  EXPECT_FALSE(skip_entry(nullptr, cluster_->path() + "/nowhere", bad).ok());
  ASSERT_TRUE(cluster_->start(1).ok());
  EXPECT_NE(skip_entry(nullptr, data_dir(1), bad).ToString().find("in use"), std::string::npos);
}

TEST_F(SkipTest, WhatOneSkipsAllSkipAndSnapshotsTellIt) {
  const uint64_t bad = run_ten(3);
  for (const NodeId id : {1, 2, 3}) die_at(data_dir(id), bad, 3);
  ASSERT_TRUE(skip_entry(nullptr, data_dir(1), bad).ok());
  ASSERT_TRUE(skip_entry(nullptr, data_dir(2), bad).ok());
  // Nobody told the third one to skip it.
  cluster_->start_all();
  ASSERT_NE(cluster_->settle(), nullptr);
  for (const NodeId id : {1, 2, 3}) {
    EXPECT_TRUE(node(id).fatal.ok()) << node(id).fatal;
    EXPECT_EQ(node(id).applied.size(), 9u);
    EXPECT_EQ(node(id).applied.count(bad), 0u);
  }
  // A node that comes back with nothing hears of it from the others and from their snapshot.
  bool saved = false;
  cluster_->leader()->consensus->backup([&](const auto& copy) {
    EXPECT_TRUE(copy.ok()) << copy.status();
    saved = true;
  });
  ASSERT_TRUE(cluster_->run_until([&] { return saved; }));
  const NodeId leader = cluster_->leader()->id();
  const auto reader = SnapshotReader::open(
      posix_file_system(),
      snapshot_path(data_dir(leader) + "/snapshots", node(leader).consensus->log().snapshot_index));
  ASSERT_TRUE(reader.ok()) << reader.status();
  EXPECT_EQ((*reader)->meta().skipped, SkippedEntries{bad});
  const NodeId away = leader % 3 + 1;
  node(away).kill();
  cluster_->lose_disk(away);
  ASSERT_TRUE(cluster_->start(away).ok());
  absl::Status replaced = absl::UnknownError("not asked");
  for (int i = 0; i < 50 && !replaced.ok(); i++) {  // until the primary has seen that it is gone
    replaced = cluster_->change(TestCluster::replace(away));
    if (!replaced.ok()) cluster_->run_for(50);
  }
  ASSERT_TRUE(replaced.ok()) << replaced;
  ASSERT_NE(cluster_->settle(), nullptr);
  const auto known = read_skipped(posix_file_system(), data_dir(away));
  ASSERT_TRUE(known.ok()) << known.status();
  EXPECT_EQ(*known, SkippedEntries{bad});
}

TEST_F(SkipTest, OneThatSkipsWhatTheOthersAppliedIsRefused) {
  const uint64_t bad = run_ten(3);
  die_at(data_dir(1), bad, 3);  // it alone had too little memory, say
  ASSERT_TRUE(skip_entry(nullptr, data_dir(1), bad).ok());
  cluster_->start_all();
  ASSERT_TRUE(cluster_->run_until(
      [&] { return node(2).applied.size() == 10 && node(3).applied.size() == 10; }));
  cluster_->run_for(600);
  EXPECT_LT(node(1).applied.size(), 5u);
  EXPECT_EQ(node(1).consensus->role().leader, 0u);
  for (const NodeStatus& peer : node(1).peers()) EXPECT_FALSE(peer.connected);
  for (const NodeStatus& peer : node(2).peers()) EXPECT_EQ(peer.connected, peer.id == 3) << peer.id;
}

}  // namespace
}  // namespace xce::consensus
