// Elections when storing a vote takes longer than the election timeout (core/vote_pace.h).
#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <thread>

#include "controller/consensus/log/testing/forwarding_file_system.h"
#include "controller/consensus/test_cluster.h"
#include "controller/consensus/test_raft.h"

namespace xce::consensus {
namespace {

// Node 1 of three stands for election. Node 2 grants every request, and node 3 is down.
class SlowVotes : public RaftFixture {
 protected:
  SlowVotes() : RaftFixture(3) {}

  // Lets time pass, in which the disk finishes nothing.
  void run_for(uint64_t ms) {
    for (uint64_t i = 0; i < ms; ++i) {
      pass_ms(1);
      if (raft_.now_ms() >= raft_.timeout_at_ms()) raft_.on_timeout();
    }
  }
  void grant(bool pre_vote) {
    xce_core_message vote{};
    vote.type = XCE_MSG_REQUEST_VOTE_RESULT;
    vote.peer = 2;
    vote.term = term() + (pre_vote ? 1 : 0);
    vote.pre_vote = pre_vote;
    vote.vote_granted = true;
    raft_.receive(vote, "a vote");
  }
  // Returns how long node 1 waited before it asked for pre-votes.
  uint64_t wait_for_pre_vote() {
    hand_.sent.clear();
    uint64_t ms = 0;
    for (; hand_.sent.empty() && ms < 60'000; ++ms) run_for(1);
    return ms;
  }
  void stand(uint64_t own_sync_ms) {
    wait_for_pre_vote();
    grant(/*pre_vote=*/true);
    run_for(own_sync_ms);
    settle();
  }
  // Returns the number of elections until node 1 leads, at most 10.
  int elect(uint64_t own_sync_ms, uint64_t voters_sync_ms) {
    int elections = 0;
    for (; !raft_.leads() && elections < 10; ++elections) {
      stand(own_sync_ms);
      run_for(voters_sync_ms);
      grant(/*pre_vote=*/false);
    }
    return elections;
  }
  uint64_t term() const { return xce_core_term(raft_.core()); }
};

TEST_F(SlowVotes, TheFirstElectionSucceedsWhenEverySyncTakesHalfASecond) {
  EXPECT_EQ(elect(500, 500), 1);
}

TEST_F(SlowVotes, TheFirstElectionSucceedsWhenEverySyncTakesSeconds) {
  EXPECT_EQ(elect(4500, 4500), 1);
}

TEST_F(SlowVotes, ACandidateWithAFastDiskLearnsFromALateVote) { EXPECT_EQ(elect(1, 3000), 2); }

TEST_F(SlowVotes, FastDisksRepeatASplitVoteWithinTheUsualTimeout) {
  for (int i = 0; i < 2; ++i) {
    stand(5);
    EXPECT_LE(wait_for_pre_vote(), 2u * options_.election_timeout_ms);
  }
}

TEST_F(SlowVotes, RepeatedFailuresLengthenTheTimeout) {
  for (int i = 0; i < 4; ++i) stand(5);
  EXPECT_GE(wait_for_pre_vote(), 4u * options_.election_timeout_ms);
}

TEST_F(SlowVotes, ADiskThatHungDelaysTheNextElectionByAtMostTenSeconds) {
  stand(60'000);
  EXPECT_LE(wait_for_pre_vote(), 10'000u);
}

class SlowFileSystem final : public ForwardingFileSystem {
 public:
  int64_t pwrite(int fd, const void* bytes, size_t n, uint64_t offset) override {
    std::this_thread::sleep_for(std::chrono::milliseconds(write_ms.load()));
    return real_->pwrite(fd, bytes, n, offset);
  }

  std::atomic<int> write_ms{0};
};

class SlowDisks : public testing::TestWithParam<unsigned> {};

TEST_P(SlowDisks, AClusterFailsOver) {
  SlowFileSystem disks;
  TestCluster cluster(GetParam());
  for (NodeId id = 1; id <= GetParam(); ++id) cluster.use_file_system(id, &disks);
  cluster.start_all();
  TestNode* const first = cluster.settle();
  ASSERT_NE(first, nullptr);
  disks.write_ms = 700;
  first->kill();
  ASSERT_TRUE(cluster.run_until([&] { return cluster.leader() != nullptr; }, 60'000));
  EXPECT_EQ(cluster.propose(*cluster.leader(), "x").kind, ProposalResult::kApplied);
  disks.write_ms = 0;
}

INSTANTIATE_TEST_SUITE_P(Controllers, SlowDisks, testing::Values(3, 5));

}  // namespace
}  // namespace xce::consensus
