#include "controller/consensus/core/digest_votes.h"

#include <gtest/gtest.h>

#include <set>

namespace xce::consensus {
namespace {

Members members_of(NodeId voters, NodeId joining = 0) {
  Members members;
  for (NodeId id = 1; id <= voters + joining; ++id) {
    members.all.push_back({id, "host", 1, 0, id <= voters});
  }
  return members;
}

TEST(DigestVotes, OnlyAMajorityOfAllVotersOutvotes) {
  const Members five = members_of(5);
  DigestVotes votes;
  EXPECT_FALSE(votes.add(1, {7, 100, 1}, five).differ);
  EXPECT_TRUE(votes.add(2, {7, 200, 1}, five).differ);
  EXPECT_TRUE(votes.add(3, {7, 200, 1}, five).outvoted.empty());
  EXPECT_EQ(votes.add(4, {7, 200, 1}, five).outvoted, std::set<NodeId>{1});
}

TEST(DigestVotes, OnlyTheSameEntryIsCompared) {
  DigestVotes votes;
  for (const NodeId node : {1, 2, 3}) {
    EXPECT_FALSE(votes.add(node, {node, 100 + node, 1}, members_of(3)).differ);
  }
}

TEST(DigestVotes, UnknownChangesAreNoDifference) {
  const Members three = members_of(3);
  DigestVotes votes;
  votes.add(1, {7, 100, 5}, three);
  votes.add(2, {7, 100, 5}, three);
  EXPECT_FALSE(votes.add(3, {7, 100, 0}, three).differ);
  EXPECT_EQ(votes.add(3, {7, 100, 9}, three).outvoted, std::set<NodeId>{3});
}

TEST(DigestVotes, NewcomersAndStrangersHaveNoVote) {
  const Members members = members_of(3, 1);
  DigestVotes votes;
  votes.add(1, {7, 100, 1}, members);
  EXPECT_FALSE(votes.add(9, {7, 200, 1}, members).differ);
  votes.add(2, {7, 200, 1}, members);
  EXPECT_TRUE(votes.add(4, {7, 200, 1}, members).outvoted.empty());
  EXPECT_EQ(votes.add(3, {7, 100, 1}, members).outvoted, (std::set<NodeId>{2, 4}));
}

}  // namespace
}  // namespace xce::consensus
