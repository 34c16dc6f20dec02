#include "controller/consensus/peer_registry.h"

#include "controller/consensus/test_raft.h"

namespace xce::consensus {
namespace {

// Nodes 1 to 3 have founded the cluster; node 1 has reached nobody yet.
class PeerRegistryTest : public RaftFixture {
 protected:
  PeerRegistryTest() : RaftFixture(3) {
    registry_.open(dir_.get(), {});
    registry_.connect();
  }
  Hello hello(NodeId node, uint64_t instance) {
    Hello out;
    out.node = node;
    out.cluster = dir_->cluster();
    out.instance = {1, instance};
    out.advertise = "10.0.0.9:7000";
    return out;
  }

  SnapshotSender sender_{
      {options_.fs, "", &machine_, &raft_.outbox(), [] { return 0; }, [] { return 0; }}};
  PeerRegistry registry_{&raft_, &sender_};
};

TEST_F(PeerRegistryTest, AFounderIsWhoAnswersAtItsAddress) {
  const Greeting early = registry_.check(hello(2, 7), false);
  EXPECT_FALSE(early.refused.empty());
  EXPECT_TRUE(early.retry);
  EXPECT_EQ(registry_.check(hello(2, 7), true).refused, "");
  EXPECT_EQ(registry_.check(hello(2, 7), false).refused, "");
}

TEST_F(PeerRegistryTest, OneThatHasLostItsDataDirectoryIsRefused) {
  registry_.check(hello(2, 7), true);
  EXPECT_NE(registry_.check(hello(2, 8), true).refused.find("a different data directory"),
            std::string::npos);
}

TEST_F(PeerRegistryTest, StrangersAreRefused) {
  EXPECT_FALSE(registry_.check(hello(1, 7), false).refused.empty()) << "our own id";
  EXPECT_FALSE(registry_.check(hello(9, 7), false).refused.empty());
  Hello other = hello(2, 7);
  other.cluster++;
  EXPECT_FALSE(registry_.check(other, true).refused.empty());
}

TEST_F(PeerRegistryTest, OneThatKnowsNewerMembersIsHeard) {
  Hello newer = hello(9, 7);
  newer.conf_index = raft_.configurations().newest_index() + 1;
  EXPECT_EQ(registry_.check(newer, false).refused, "");
  newer.node = 7;
  newer.advertise = "[fd00::7]:7000";
  EXPECT_EQ(registry_.check(newer, false).refused, "");
  EXPECT_EQ(static_cast<RecordingTransport*>(raft_.outbox().net())->dialled[7], "fd00::7");
  newer.node = 8;
  newer.advertise = "nowhere";
  EXPECT_FALSE(registry_.check(newer, false).refused.empty());
}

TEST_F(PeerRegistryTest, ACandidateIsTheDirectoryThatAnswers) {
  registry_.candidate().emplace();
  registry_.candidate()->member = {4, "10.0.0.4", 7000, 0, false};
  registry_.candidate()->joins = registry_.candidate()->probing = true;
  EXPECT_EQ(registry_.check(hello(4, 7), true).refused, "");
  EXPECT_EQ(registry_.candidate()->member.tag, 7u);
  EXPECT_FALSE(registry_.check(hello(4, 8), false).refused.empty());
}

TEST_F(PeerRegistryTest, TheLogKeepsWhoseDirectoryIsWhose) {
  registry_.check(hello(2, 7), true);
  settle();
  raft_.halt();
  raft_.log().close();
  dir_.reset();
  const auto again = recover(options_, &runtime_, &machine_);
  ASSERT_TRUE(again.ok()) << again.status();
  EXPECT_EQ(again->log.instances.at(2).lo, 7u);
}

}  // namespace
}  // namespace xce::consensus
