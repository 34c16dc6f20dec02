// Whole nodes over real sockets: elect, agree, lose a leader, restart, read.
#include <gtest/gtest.h>

#include <algorithm>

#include "controller/consensus/test_cluster.h"

namespace xce::consensus {
namespace {

TEST(ClusterTest, ASingleNodeLeadsAtOnceAndKeepsItsLog) {
  TestCluster cluster(1);
  cluster.start_all();
  TestNode& node = cluster.node(1);
  ASSERT_EQ(cluster.wait_for_leader(), &node);
  const uint64_t term = node.consensus->role().term;
  EXPECT_EQ(cluster.propose(node, "one").kind, ProposalResult::kApplied);
  EXPECT_EQ(cluster.propose(node, "").kind, ProposalResult::kApplied);
  EXPECT_EQ(cluster.propose(node, std::string(100000, 'x')).kind, ProposalResult::kApplied);
  const auto before = node.applied;
  node.kill();
  ASSERT_TRUE(cluster.start(1).ok());
  ASSERT_EQ(cluster.wait_for_leader(), &node);
  EXPECT_EQ(node.applied, before);
  EXPECT_GT(node.consensus->role().term, term);
}

TEST(ClusterTest, ThreeNodesElectOneAndApplyTheSame) {
  TestCluster cluster(3);
  cluster.start_all();
  TestNode* const leader = cluster.wait_for_leader();
  ASSERT_NE(leader, nullptr);
  int done = 0;
  std::vector<std::string> expected;
  for (int i = 0; i < 1000; i++) {
    expected.push_back("entry " + std::to_string(i));
    leader->consensus->propose(expected.back(), [&](ProposalResult o) {
      EXPECT_EQ(o.kind, ProposalResult::kApplied);
      done++;
    });
  }
  EXPECT_EQ(done, 0);
  ASSERT_TRUE(cluster.run_until([&] { return done == 1000; }));
  ASSERT_TRUE(cluster.wait_until_equal());
  for (const auto& node : cluster.nodes()) EXPECT_EQ(node->entries(), expected);
  for (const NodeStatus& peer : leader->peers()) {
    EXPECT_TRUE(peer.connected);
    EXPECT_EQ(peer.match_index, leader->consensus->log().last_index);
    EXPECT_GE(peer.last_contact_ms, 0);
  }
}

TEST(ClusterTest, AFollowerDoesNotTakeProposalsOrReads) {
  TestCluster cluster(3);
  cluster.start_all();
  TestNode* const leader = cluster.wait_for_leader();
  ASSERT_NE(leader, nullptr);
  TestNode& follower = cluster.node(leader->id() % 3 + 1);
  ASSERT_TRUE(cluster.run_until([&] { return follower.consensus->role().leader == leader->id(); }));
  EXPECT_EQ(cluster.propose(follower, "x").kind, ProposalResult::kNotApplied);
  bool answered = false;
  follower.consensus->barrier([&](bool ok) {
    EXPECT_FALSE(ok);
    answered = true;
  });
  EXPECT_TRUE(cluster.run_until([&] { return answered; }));
}

// The promise: what was acknowledged survives the loss of the leader, and a new one comes quickly.
TEST(ClusterTest, ADeadLeaderIsReplacedQuicklyAndNothingAcknowledgedIsLost) {
  TestCluster cluster(3);
  cluster.start_all();
  std::vector<std::string> acknowledged;
  std::vector<double> times_ms;
  for (int round = 0; round < 10; round++) {
    TestNode* const leader = cluster.wait_for_leader();
    ASSERT_NE(leader, nullptr);
    ASSERT_TRUE(cluster.wait_until_equal());
    int done = 0;
    for (int i = 0; i < 50; i++) {
      const std::string entry = "round " + std::to_string(round) + " entry " + std::to_string(i);
      leader->consensus->propose(entry, [&, entry](ProposalResult o) {
        if (o.kind == ProposalResult::kApplied) acknowledged.push_back(entry);
        done++;
      });
    }
    ASSERT_TRUE(cluster.run_until([&] { return done >= 50; }));
    // All must be connected, or the second look has nothing to look at.
    ASSERT_TRUE(cluster.run_until([&] {
      for (const auto& node : cluster.nodes())
        for (const NodeStatus& peer : node->peers())
          if (!peer.connected) return false;
      return true;
    }));
    const NodeId dead = leader->id();
    const uint64_t start = uv_hrtime();
    leader->kill();
    TestNode* const next = cluster.wait_for_leader();
    ASSERT_NE(next, nullptr);
    times_ms.push_back(static_cast<double>(uv_hrtime() - start) / 1e6);
    ASSERT_NE(next->id(), dead);
    EXPECT_EQ(cluster.propose(*next, "after " + std::to_string(round)).kind,
              ProposalResult::kApplied);
    acknowledged.push_back("after " + std::to_string(round));
    ASSERT_TRUE(cluster.start(dead).ok());
  }
  ASSERT_TRUE(cluster.wait_until_equal());
  for (const auto& node : cluster.nodes()) {
    const std::vector<std::string> entries = node->entries();
    EXPECT_EQ(entries, acknowledged);
  }
  std::sort(times_ms.begin(), times_ms.end());
  printf("kill to ready: median %.1f ms, worst %.1f ms\n", times_ms[times_ms.size() / 2],
         times_ms.back());
  EXPECT_LT(times_ms[times_ms.size() / 2], 150)
      << "the fast path does not work: this took an election timeout";
}

TEST(ClusterTest, AllNodesRestartFromDisk) {
  TestCluster cluster(3);
  cluster.start_all();
  TestNode* leader = cluster.wait_for_leader();
  ASSERT_NE(leader, nullptr);
  std::vector<std::string> expected;
  for (int i = 0; i < 20; i++) {
    expected.push_back(std::string(20000, 'a' + i));  // over several segments
    ASSERT_EQ(cluster.propose(*leader, expected.back()).kind, ProposalResult::kApplied);
  }
  for (const auto& node : cluster.nodes()) node->kill();
  cluster.start_all();
  ASSERT_NE(cluster.wait_for_leader(), nullptr);
  ASSERT_TRUE(cluster.wait_until_equal());
  for (const auto& node : cluster.nodes()) EXPECT_EQ(node->entries(), expected);
}

TEST(ClusterTest, ReadsShareAQuestionAndCostNoEntry) {
  for (const unsigned nodes : {1u, 3u}) {
    TestCluster cluster(nodes);
    cluster.start_all();
    TestNode* const leader = cluster.wait_for_leader();
    ASSERT_NE(leader, nullptr);
    ASSERT_TRUE(cluster.wait_until_equal());
    const uint64_t last = leader->consensus->log().last_index;
    int answered = 0;
    for (int i = 0; i < 100; i++) leader->consensus->barrier([&](bool ok) { answered += ok; });
    ASSERT_TRUE(cluster.run_until([&] { return answered == 100; }));
    EXPECT_EQ(leader->consensus->log().last_index, last);
    // What was acknowledged before a read, the read sees.
    bool read = false;
    leader->consensus->propose("w", [&](ProposalResult) {
      leader->consensus->barrier([&](bool ok) {
        EXPECT_TRUE(ok);
        EXPECT_EQ(leader->applied.rbegin()->second.second, "w");
        read = true;
      });
    });
    ASSERT_TRUE(cluster.run_until([&] { return read; }));
  }
}

TEST(ClusterTest, WhereNobodyAnswersTheQuestionAnEntryServesReads) {
  TestCluster cluster(3);
  cluster.use_proxies();
  cluster.start_all();
  TestNode* const leader = cluster.settle();
  ASSERT_NE(leader, nullptr);
  const uint64_t last = leader->consensus->log().last_index;
  // Held up for longer than a question waits, but not for as long as an election timeout.
  cluster.with_links_of(leader->id(), [](TestProxy& link) { link.freeze(); });
  int answer = -1;
  leader->consensus->barrier([&](bool ok) { answer = ok; });
  ASSERT_TRUE(cluster.run_until([&] { return leader->consensus->log().last_index > last; }));
  cluster.with_links_of(leader->id(), [](TestProxy& link) { link.heal(); });
  ASSERT_TRUE(cluster.run_until([&] { return answer != -1; }));
  EXPECT_TRUE(answer == 1 || !leader->leads()) << "on a slow machine it may have lost the role";
}

TEST(ClusterTest, AReadIsNotAnsweredByAQuestionThatWasUnderWayBeforeIt) {
  TestCluster cluster(3);
  cluster.use_proxies();
  cluster.start_all();
  TestNode* const leader = cluster.settle();
  ASSERT_NE(leader, nullptr);
  for (int attempt = 0; attempt < 20; attempt++) {
    const uint64_t last = leader->consensus->log().last_index;
    // The question of the first read is stuck on its way.
    cluster.with_links_of(leader->id(), [](TestProxy& link) { link.freeze(); });
    bool first = false, second = false;
    leader->consensus->barrier([&](bool ok) { first = ok; });
    int turns = 0;
    ASSERT_TRUE(cluster.run_until([&] { return turns++ > 1; }));
    leader->consensus->barrier([&](bool ok) { second = ok; });
    cluster.with_links_of(leader->id(), [](TestProxy& link) { link.heal(); });
    ASSERT_TRUE(cluster.run_until([&] { return first; }));
    const bool by_question = leader->consensus->log().last_index == last;
    if (by_question) {
      EXPECT_FALSE(second) << "its own question has not been answered yet";
    }
    ASSERT_TRUE(cluster.run_until([&] { return second; }));
    if (by_question) return;  // else this machine was so slow that an entry did it
  }
  FAIL() << "questions are never answered in time here";
}

TEST(ClusterTest, ALeaderWithoutAMajorityAnswersNoRead) {
  TestCluster cluster(3);
  cluster.start_all();
  TestNode* const leader = cluster.wait_for_leader();
  ASSERT_NE(leader, nullptr);
  for (const auto& node : cluster.nodes())
    if (node.get() != leader) node->kill();
  int answer = -1;
  leader->consensus->barrier([&](bool ok) { answer = ok; });
  ProposalResult outcome;
  bool told = false;
  leader->consensus->propose("x", [&](ProposalResult o) {
    outcome = o;
    told = true;
  });
  ASSERT_TRUE(cluster.run_until([&] { return answer != -1 && told; }));
  EXPECT_EQ(answer, 0);
  EXPECT_EQ(outcome.kind, ProposalResult::kUnknown);
  EXPECT_NE(leader->consensus->role().role, NodeRole::kLeader);
}

TEST(ClusterTest, LeadershipIsHandedOver) {
  TestCluster cluster(3);
  cluster.start_all();
  TestNode* leader = cluster.wait_for_leader();
  ASSERT_NE(leader, nullptr);
  ASSERT_TRUE(cluster.wait_until_equal());
  ASSERT_TRUE(cluster.run_until([&] {
    for (const NodeStatus& peer : leader->peers())
      if (!peer.connected) return false;
    return true;
  }));
  const NodeId to = leader->id() % 3 + 1;
  absl::Status result = absl::UnknownError("not told");
  const uint64_t start = uv_hrtime();
  leader->consensus->transfer(to, [&](absl::Status status) { result = status; });
  ASSERT_TRUE(cluster.run_until([&] { return !absl::IsUnknown(result); }));
  printf("hand-over: %.1f ms\n", static_cast<double>(uv_hrtime() - start) / 1e6);
  EXPECT_TRUE(result.ok()) << result;
  ASSERT_TRUE(cluster.run_until([&] { return cluster.node(to).leads(); }));
  cluster.node(to).consensus->transfer(0, [&](absl::Status status) { result = status; });
  EXPECT_TRUE(cluster.run_until([&] { return cluster.leader() && cluster.leader()->id() != to; }));
}

TEST(ClusterTest, AStandbyTellsTheLeaderWhomItDoesNotReach) {
  TestCluster cluster(3);
  cluster.start_all();
  TestNode* const leader = cluster.settle();
  ASSERT_NE(leader, nullptr);
  TestNode& standby = cluster.node(leader->id() % 3 + 1);
  const auto said = [&] {
    uint32_t hosts = 0;
    for (const NodeStatus& peer : leader->peers())
      if (peer.id == standby.id()) hosts = peer.cut_off;
    return hosts;
  };
  ASSERT_TRUE(cluster.run_until([&] {
    standby.consensus->tell_cut_off(5);
    return said() == 5;
  }));
  EXPECT_TRUE(cluster.run_until([&] { return said() == 0; })) << "it must say so again";
  leader->consensus->tell_cut_off(5);  // to itself: nothing happens
  EXPECT_EQ(said(), 0u);
}

TEST(ClusterTest, ANewLeaderKnowsWhetherItsReportCausedTheHandOver) {
  TestCluster cluster(2);
  cluster.start_all();
  for (const bool confirmed : {false, true, false, false}) {
    TestNode* const leader = cluster.settle();
    ASSERT_NE(leader, nullptr);
    TestNode& next = cluster.node(leader->id() % 2 + 1);
    next.consensus->tell_cut_off(5);
    if (confirmed) leader->consensus->confirm_cut_off(next.id());
    leader->consensus->transfer(next.id(), [](const absl::Status&) {});
    ASSERT_TRUE(cluster.run_until([&] { return next.leads(); }));
    EXPECT_EQ(next.consensus->is_cut_off_confirmed(), confirmed);
  }
}

TEST(ClusterTest, ThePrimaryKnowsTheAlarmsThatAStandbyRepeats) {
  TestCluster cluster(3);
  cluster.start_all();
  TestNode* const leader = cluster.settle();
  ASSERT_NE(leader, nullptr);
  TestNode& standby = cluster.node(leader->id() % 3 + 1);
  const auto known = [&] {
    for (const NodeStatus& peer : leader->peers())
      if (peer.id == standby.id() && !peer.alarms.empty()) return peer.alarms[0].message;
    return CodedText();
  };
  const CodedText message("it broke", "check_failed", {"a"});
  ASSERT_TRUE(cluster.run_until([&] {
    standby.consensus->report_alarms({Alarm{message}});
    return known() == message;
  }));
  EXPECT_TRUE(cluster.run_until([&] { return known().empty(); }));
}

TEST(ClusterTest, ProposalsMadeDuringAHandOverWaitForItsEnd) {
  TestCluster cluster(3);
  cluster.start_all();
  TestNode* const leader = cluster.settle();
  ASSERT_NE(leader, nullptr);
  int applied = 0;
  int refused = 0;
  int unknown = 0;
  const auto count = [&](ProposalResult o) {
    applied += o.kind == ProposalResult::kApplied;
    refused += o.kind == ProposalResult::kNotApplied;
    unknown += o.kind == ProposalResult::kUnknown;
  };
  for (int i = 0; i < 10; i++) leader->consensus->propose("before", count);
  bool handed_over = false;
  leader->consensus->transfer(0, [&](absl::Status status) {
    EXPECT_TRUE(status.ok()) << status;
    handed_over = true;
  });
  for (int i = 0; i < 10; i++) leader->consensus->propose("during", count);
  ASSERT_TRUE(cluster.run_until([&] { return handed_over && applied + refused + unknown == 20; }));
  EXPECT_EQ(unknown, 0) << "a planned hand-over leaves nobody in doubt";
  ASSERT_TRUE(cluster.wait_until_equal());
  EXPECT_EQ(cluster.leader()->entries().size(), static_cast<size_t>(applied));
}

TEST(ClusterTest, AHandOverToNobodyIsRefused) {
  TestCluster cluster(1);
  cluster.start_all();
  TestNode* const leader = cluster.wait_for_leader();
  ASSERT_NE(leader, nullptr);
  for (const NodeId to : {0, 1, 7}) {
    absl::Status result;
    leader->consensus->transfer(to, [&](absl::Status status) { result = status; });
    EXPECT_TRUE(absl::IsFailedPrecondition(result)) << result;
  }
}

// Callbacks may end it all.
class Stopper final : public StateMachine, public Listener {
 public:
  enum Where { kRole, kApply, kDone, kRead };
  Stopper(uv_loop_t* loop, Options options, Where where)
      : where_(where), consensus_(uv_runtime(loop), std::move(options), this, this) {
    EXPECT_TRUE(consensus_.start().ok());
    consensus_.barrier([this](bool) { stop_at(kRead); });
    for (int i = 0; i < 3; i++) consensus_.propose("x", [this](ProposalResult) { stop_at(kDone); });
  }
  void apply(uint64_t, uint64_t, std::string_view) override { stop_at(kApply); }
  void on_role(const RoleInfo& role) override {
    if (role.ready) stop_at(kRole);
  }
  bool stopped() const { return stopped_; }

 private:
  void stop_at(Where where) {
    if (where != where_ || stopped_) return;
    stopped_ = true;
    consensus_.stop();
  }
  const Where where_;
  bool stopped_ = false;
  Node consensus_;
};

TEST(ClusterTest, CallbacksMayStopTheNode) {
  for (const auto where : {Stopper::kRole, Stopper::kApply, Stopper::kDone, Stopper::kRead}) {
    TestCluster cluster(1);
    Stopper stopper(
        cluster.loop(),
        [&] {
          Options options = cluster.options(1);
          options.self = 1;
          return options;
        }(),
        where);
    EXPECT_TRUE(cluster.run_until([&] { return stopper.stopped(); })) << where;
    cluster.run_for(30);
  }
}

TEST(ClusterTest, BadOptionsAreRefusedInWords) {
  TestCluster cluster(3);
  const auto refused = [&](const std::function<void(Options*)>& change) {
    Options options = cluster.options(1);
    change(&options);
    const absl::Status status = cluster.node(1).start(options);
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << status;
  };
  refused([](Options* o) { o->peers.erase(o->peers.begin()); });
  refused([](Options* o) { o->peers[1].id = 1; });
  refused([](Options* o) { o->peers[1].port = o->peers[2].port; });
  refused([](Options* o) { o->heartbeat_ms = 0; });
  refused([](Options* o) { o->election_timeout_ms = 40; });
  Options options = cluster.options(1);
  options.data_dir = "/proc/nowhere/data";
  EXPECT_FALSE(cluster.node(1).start(options).ok());
}

TEST(ClusterTest, AnEntryThatIsTooLargeIsNotProposed) {
  TestCluster cluster(1);
  cluster.start_all();
  TestNode* const leader = cluster.wait_for_leader();
  ASSERT_NE(leader, nullptr);
  const uint64_t last = leader->consensus->log().last_index;
  EXPECT_EQ(cluster.propose(*leader, std::string(5 << 20, 'x')).kind, ProposalResult::kNotApplied);
  EXPECT_EQ(leader->consensus->log().last_index, last);
}

}  // namespace
}  // namespace xce::consensus
