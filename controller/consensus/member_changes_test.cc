#include "controller/consensus/member_changes.h"

#include "controller/consensus/test_raft.h"

namespace xce::consensus {
namespace {

// Node 1 is the only member, and leads. Whoever it dials can be reached.
class MemberChangesTest : public RaftFixture {
 protected:
  MemberChangesTest() : RaftFixture(1) { registry_.open(dir_.get(), {}); }

  void request(MemberChange::Action action, NodeId id) {
    MemberChange request;
    request.action = action;
    request.node_id = id;
    if (action != MemberChange::kRemove) {
      request.host = "10.0.0.2";
      request.port = 7000;
    }
    changes_.request(request, [this](const absl::Status& status) { ended_ = status; });
  }
  // Everything that can happen without node 2.
  void step() {
    for (int i = 0; i < 5; ++i) {
      changes_.step();
      settle();
    }
  }
  void node_2_answers() {
    Hello hello;
    hello.node = 2;
    hello.instance = {1, 7};
    EXPECT_EQ(registry_.check(hello, true).refused, "");
  }
  void node_2_has_the_log() {
    xce_core_message result{};
    result.type = XCE_MSG_APPEND_ENTRIES_RESULT;
    result.peer = 2;
    result.term = xce_core_term(raft_.core());
    result.last_log_index = raft_.log().memory().last_index();
    raft_.receive(result, "a result");
    settle();
  }
  const Member* node_2() { return raft_.configurations().members().find(2); }

  SnapshotSender sender_{
      {options_.fs, "", &machine_, &raft_.outbox(), [] { return 0; }, [] { return 0; }}};
  PeerRegistry registry_{&raft_, &sender_};
  HandOver hand_over_{&raft_};
  MemberChanges changes_{&raft_, &registry_, &hand_over_};
  std::optional<absl::Status> ended_;
};

TEST_F(MemberChangesTest, ANewMemberGetsTheLogAndThenAVote) {
  ASSERT_TRUE(raft_.role().ready);
  request(MemberChange::kAdd, 2);
  step();
  EXPECT_EQ(node_2(), nullptr) << "nobody has answered there yet";
  node_2_answers();
  step();
  ASSERT_NE(node_2(), nullptr);
  EXPECT_FALSE(node_2()->voter);
  EXPECT_EQ(node_2()->tag, 7u);
  EXPECT_FALSE(ended_);
  node_2_has_the_log();
  step();
  EXPECT_TRUE(node_2()->voter);
  node_2_has_the_log();
  step();
  ASSERT_TRUE(ended_);
  EXPECT_TRUE(ended_->ok()) << *ended_;
}

TEST_F(MemberChangesTest, WhereNobodyAnswersNothingChanges) {
  request(MemberChange::kAdd, 2);
  pass_ms(4000);
  step();
  ASSERT_TRUE(ended_);
  EXPECT_TRUE(absl::IsFailedPrecondition(*ended_)) << *ended_;
  EXPECT_EQ(node_2(), nullptr);
  EXPECT_FALSE(registry_.candidate());
}

TEST_F(MemberChangesTest, ARepeatedAddGetsTheFullTimeForTheNodeToAnswer) {
  request(MemberChange::kAdd, 2);
  pass_ms(2900);
  step();
  request(MemberChange::kAdd, 2);
  pass_ms(2900);
  step();
  ASSERT_FALSE(ended_) << *ended_;
  node_2_answers();
  step();
  EXPECT_NE(node_2(), nullptr);
}

TEST_F(MemberChangesTest, ARepeatedAddDoesNotInheritAnEarlierRefusal) {
  request(MemberChange::kAdd, 2);
  registry_.on_refused(2, Hello(), "node 3 answers at its address");
  request(MemberChange::kAdd, 2);
  pass_ms(2900);
  step();
  ASSERT_FALSE(ended_) << *ended_;
  pass_ms(100);
  step();
  ASSERT_TRUE(ended_);
  EXPECT_EQ(ended_->message().find("no controller answers"), 0u) << *ended_;
}

TEST_F(MemberChangesTest, ARepeatedReplaceGetsTheFullTimeForTheNodeToAnswer) {
  // A resent replace of a node that is no longer a member continues by probing the new one.
  const MemberChange replace{{MemberChange::kReplace, 2, "10.0.0.2", 7000}, true, 0};
  for (int i = 0; i < 2; ++i) {
    changes_.request(replace, [this](const absl::Status& status) { ended_ = status; });
    pass_ms(2900);
    step();
    ASSERT_FALSE(ended_) << *ended_;
  }
}

TEST_F(MemberChangesTest, ANodeThatHasNotReachedTheClusterYetGetsTheFullTime) {
  request(MemberChange::kAdd, 2);
  Hello hello;
  hello.node = 2;
  hello.retry = true;
  hello.refused = "this node has not reached any of the controllers";
  registry_.on_refused(2, hello, hello.refused);
  pass_ms(2900);
  step();
  ASSERT_FALSE(ended_) << *ended_;
  pass_ms(100);
  step();
  ASSERT_TRUE(ended_);
  EXPECT_NE(ended_->message().find(hello.refused), std::string::npos) << *ended_;
}

TEST_F(MemberChangesTest, OneAtATime) {
  request(MemberChange::kAdd, 2);
  EXPECT_FALSE(ended_);
  request(MemberChange::kAdd, 3);
  ASSERT_TRUE(ended_);
  EXPECT_TRUE(absl::IsAborted(*ended_)) << *ended_;
}

TEST_F(MemberChangesTest, TheLastMemberStays) {
  request(MemberChange::kRemove, 1);
  ASSERT_TRUE(ended_);
  EXPECT_TRUE(absl::IsFailedPrecondition(*ended_)) << *ended_;
}

class NewPrimary : public RaftFixture {
 protected:
  NewPrimary() : RaftFixture(3) {}
};

TEST_F(NewPrimary, SendsAJoiningMemberNothingUntilItHasCommittedAnEntry) {
  pass_ms(1000);
  raft_.on_timeout();
  xce_core_message answer{};
  answer.type = XCE_MSG_REQUEST_VOTE_RESULT;
  answer.peer = answer.term = 2;
  answer.vote_granted = true;
  for (const bool pre_vote : {true, false}) {
    answer.pre_vote = pre_vote;
    raft_.receive(answer, "a vote");
    settle();
  }
  Members members = raft_.configurations().members();
  members.all.push_back({4, "10.0.0.4", 7000, 7, /*voter=*/false});
  raft_.submit({{2, XCE_ENTRY_CHANGE, encode_members(members)}});
  const auto heartbeat_to_4 = [this] {
    settle();
    pass_ms(2 * options_.heartbeat_ms);
    raft_.on_timeout();
    return hand_.last_sent(4, XCE_MSG_APPEND_ENTRIES);
  };
  EXPECT_EQ(heartbeat_to_4(), nullptr);
  answer.type = XCE_MSG_APPEND_ENTRIES_RESULT;
  answer.last_log_index = raft_.log().memory().last_index();
  raft_.receive(answer, "an acknowledgement");
  EXPECT_NE(heartbeat_to_4(), nullptr);
}

}  // namespace
}  // namespace xce::consensus
