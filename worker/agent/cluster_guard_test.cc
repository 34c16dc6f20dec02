#include "worker/agent/cluster_guard.h"

#include <gtest/gtest.h>

#include "worker/agent/fake_link.h"

namespace xce::worker {
namespace {

// The worker has seen index 100 of its cluster. Its last hello came before its first report.
class ClusterGuardTest : public ::testing::Test {
 protected:
  ClusterGuardTest() {
    hello(100, 0);
    guard_.joined();
  }

  void hello(Index applied, uint64_t reports) {
    xce_hello_t answer = {};
    answer.cluster_id = cluster_.cluster_id;
    answer.applied = applied;
    answer.outbox_applied = reports;
    EXPECT_EQ(guard_.check(answer, [this] { return has_jobs_; }), 0);
  }
  void reconnect() { link_.reconnect(false); }

  bool has_jobs_ = true;
  FakeCluster cluster_;
  FakeLink link_{&cluster_, "w1"};
  ClusterGuard guard_{{}, {}, &link_};
};

TEST_F(ClusterGuardTest, RemembersTheRefusalOfAGrownCopyUntilTheCurrentStateReturns) {
  reconnect();
  hello(120, 0);
  ASSERT_FALSE(guard_.keeps_out());
  guard_.refused_as_newer();
  hello(120, 0);
  EXPECT_TRUE(guard_.keeps_out());
  reconnect();
  hello(121, 0);
  EXPECT_TRUE(guard_.keeps_out()) << "in the copy's next term";
  reconnect();
  hello(130, 1);
  EXPECT_FALSE(guard_.keeps_out());
}

TEST_F(ClusterGuardTest, AnIdleWorkerJoinsACurrentStateThatLooksLikeTheCopy) {
  reconnect();
  hello(120, 0);
  guard_.refused_as_newer();
  reconnect();
  hello(140, 0);
  EXPECT_TRUE(guard_.keeps_out());
  has_jobs_ = false;
  hello(140, 0);
  EXPECT_FALSE(guard_.keeps_out());
}

TEST_F(ClusterGuardTest, DoesNotMistakeTheCurrentStateForTheCopyThatRefusedTheJoin) {
  hello(120, 0);
  reconnect();
  guard_.refused_as_newer();
  reconnect();
  hello(121, 0);
  EXPECT_FALSE(guard_.keeps_out());
}

// Each call is one life of a worker, which ends with a crash unless it saves.
class StoredMembershipTest : public ::testing::Test {
 protected:
  bool joins(const std::string& name, uint64_t reports, bool saves = false) {
    HostAttrs host;
    host.name = name;
    const auto write = [this](const std::string& text) {
      file_ = text;
      return absl::OkStatus();
    };
    ClusterGuard guard({"cluster_id", [this] { return file_; }, write}, host, &link_);
    xce_hello_t answer = {};
    answer.cluster_id = cluster_.cluster_id;
    answer.applied = ++cluster_.index;
    answer.outbox_applied = reports;
    EXPECT_EQ(guard.check(answer, [] { return false; }), 0);
    if (guard.keeps_out()) return false;
    guard.joined();
    if (saves) guard.save();
    return true;
  }

  std::string file_;
  FakeCluster cluster_;
  FakeLink link_{&cluster_, "w1"};
};

TEST_F(StoredMembershipTest, TheCountOfReportsBelongsToTheHostsName) {
  ASSERT_TRUE(joins("old", 16, /*saves=*/true));
  EXPECT_FALSE(joins("old", 2));
  EXPECT_TRUE(joins("new", 2));
}

TEST_F(StoredMembershipTest, TheCountOfARemovedHostDoesNotOutlastACrash) {
  ASSERT_TRUE(joins("w1", 16, /*saves=*/true));
  ASSERT_TRUE(joins("w1", 0));
  EXPECT_TRUE(joins("w1", 2));
}

}  // namespace
}  // namespace xce::worker
