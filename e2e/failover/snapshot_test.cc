// Snapshots take the log's place: a controller that was away for longer than the log reaches comes
// back through one and can then lead alone with another; what was acknowledged, and what
// exactly-once needs to know, outlives the log that held it.

#include <atomic>
#include <filesystem>
#include <thread>

#include "absl/strings/str_cat.h"
#include "e2e/framework/fixture.h"

namespace xce::e2e {
namespace {

class Snapshot : public ClusterTest {
 protected:
  static ClusterOptions options() {
    ClusterOptions options;
    options.controller_args = {"--snapshot-log-bytes", "60000", "--snapshot-trailing", "10"};
    return options;
  }
  std::string data(int node) const { return absl::StrCat(cluster_->dir(), "/c", node + 1); }
  bool has_snapshot(int node) const {
    std::error_code error;
    for (const auto& file : std::filesystem::directory_iterator(data(node) + "/snapshots", error))
      if (file.path().extension() == ".snap") return true;
    return false;
  }
  // Log of the controller, for what it says.
  std::string said(int node) const {
    return read_file(absl::StrCat(cluster_->dir(), "/logs/controller", node + 1, ".log"));
  }
};

TEST_F(Snapshot, AStandbyThatWasAwayComesBackThroughOneAndCanLead) {
  start(options());
  const int primary = cluster_->wait_primary(-1, milliseconds(10000));
  ASSERT_GE(primary, 0);
  const int away = (primary + 1) % 3, other = (primary + 2) % 3;
  {
    Client client(cluster_->masters());
    submit_jobs(&client, 20);
    cluster_->controller(away).kill9();
    submit_jobs(&client, 600);
    ASSERT_TRUE(wait_until([&] { return has_snapshot(primary) && has_snapshot(other); },
                           milliseconds(20000)));
    ASSERT_TRUE(cluster_->start_controller(away).ok());
    ASSERT_TRUE(
        wait_until([&] { return said(away).find("installed the snapshot") != std::string::npos; },
                   milliseconds(20000)))
        << said(away);
    // Every write now needs the one that came back.
    cluster_->controller(other).kill9();
    submit_jobs(&client, 20);
    // And with the old primary gone, too, it is the only one that knows what was acknowledged last.
    ASSERT_TRUE(cluster_->start_controller(other).ok());
    submit_jobs(&client, 5);
    cluster_->controller(primary).kill9();
    submit_jobs(&client, 20);
  }
  expect_acknowledged();
  // All three killed and started again, each from its own snapshot.
  ASSERT_TRUE(cluster_->start_controller(primary).ok());
  ASSERT_TRUE(wait_until([&] { return has_snapshot(away); }, milliseconds(20000)));
  for (int node = 0; node < 3; ++node) cluster_->controller(node).kill9();
  for (int node = 0; node < 3; ++node) ASSERT_TRUE(cluster_->start_controller(node).ok());
  ASSERT_GE(cluster_->wait_primary(-1, milliseconds(20000)), 0);
  expect_acknowledged();
}

TEST_F(Snapshot, ALargeOneIsLoadedWhileTheControllersVote) {
  ClusterOptions large;
  large.controller_args = {"--snapshot-log-bytes", "40000000"};
  start(large);
  Client client(cluster_->masters());
  for (int i = 0; i < 550; ++i) {
    const std::string name = absl::StrCat("large", i);
    const int64_t id = client.submit(name + std::string(100'000, ' '), name, "/tmp");
    ASSERT_GT(id, 0);
    acknowledged_[id] = name;
  }
  ASSERT_TRUE(wait_until(
      [&] {
        return said(0).find("wrote the snapshot") != std::string::npos &&
               said(1).find("wrote the snapshot") != std::string::npos;
      },
      milliseconds(60000)));
  for (int node = 0; node < 3; ++node) cluster_->controller(node).kill9();
  for (int node = 0; node < 2; ++node) ASSERT_TRUE(cluster_->start_controller(node).ok());
  EXPECT_GE(client.jobs().size(), 550u);
  submit_jobs(&client, 5);
  for (int node = 0; node < 2; ++node) {
    ASSERT_TRUE(wait_until(
        [&] { return said(node).find("finished loading the cluster state") != std::string::npos; },
        milliseconds(20000)));
    EXPECT_LT(said(node).rfind("ready on"), said(node).find("finished loading the cluster state"));
  }
  ASSERT_TRUE(cluster_->start_controller(2).ok());
  const std::string io = absl::StrCat("/proc/", cluster_->controller(2).pid(), "/io");
  const auto reads_its_files = [&] {
    return std::stoll(read_file(io).substr(sizeof "rchar:")) > 1'000'000;
  };
  ASSERT_TRUE(wait_until(reads_its_files, milliseconds(20000)));
  EXPECT_EQ(cluster_->controller(2).terminate(), 0) << "SIGTERM during recovery is a clean stop";
  ASSERT_TRUE(cluster_->start_controller(2).ok());
  expect_acknowledged();
}

TEST_F(Snapshot, KillsAtAnyMomentLoseNothingAndDoNothingTwice) {
  start(options());
  constexpr int kKills = 15;
  std::atomic<int> submitted{0};
  std::atomic<bool> stop{false};
  std::thread submitter([&] {
    Client client(cluster_->masters(), 60000);
    while (!stop && !HasFatalFailure()) {
      submit_jobs(&client, 1);
      ++submitted;
    }
  });
  for (int kill = 0; kill < kKills; ++kill) {
    // A snapshot comes about every 0.1 s here: kills meet every stage of taking, sending and
    // installing one.
    const int node = kill % 4 == 3 ? cluster_->wait_primary(-1, milliseconds(10000)) : kill % 3;
    EXPECT_GE(node, 0);
    if (node < 0) break;
    cluster_->controller(node).kill9();
    int enough = submitted + 20 + 90 * (kill % 4);
    EXPECT_TRUE(wait_until([&] { return submitted >= enough; }, milliseconds(20000)));
    EXPECT_TRUE(cluster_->start_controller(node).ok());
    enough = submitted + 60 + 17 * (kill % 5);
    EXPECT_TRUE(wait_until([&] { return submitted >= enough; }, milliseconds(20000)));
  }
  stop = true;
  submitter.join();
  ASSERT_GE(cluster_->wait_primary(-1, milliseconds(20000)), 0);
  expect_acknowledged();
  for (int node = 0; node < 3; ++node)
    EXPECT_TRUE(cluster_->controller(node).alive()) << said(node);
}

TEST_F(Snapshot, KeysAndJobsOutliveTheLogThatHeldThem) {
  ClusterOptions one = options();
  one.controllers = 1;
  start(one);
  {
    Client client(cluster_->masters());
    submit_jobs(&client, 600);
  }
  ASSERT_TRUE(wait_until([&] { return has_snapshot(0); }, milliseconds(20000)));
  cluster_->controller(0).kill9();
  ASSERT_TRUE(cluster_->start_controller(0).ok());
  ASSERT_GE(cluster_->wait_primary(-1, milliseconds(20000)), 0);
  EXPECT_NE(said(0).find("read the snapshot"), std::string::npos) << said(0);
  expect_acknowledged();
  Client client(cluster_->masters());
  EXPECT_EQ(client.submit("true", "job-0", cluster_->dir(), "key-job-0"), -E_XCE_DUP_JOB);
  submit_jobs(&client, 5);
  expect_acknowledged();
}

}  // namespace
}  // namespace xce::e2e
