// Kills a controller at each named point of its work (common/base/crash_point.h), under load,
// starts it again and checks the books: nothing acknowledged is lost, nothing is there twice.

#include <atomic>
#include <filesystem>
#include <map>
#include <mutex>
#include <thread>

#include "absl/strings/str_cat.h"
#include "e2e/framework/fixture.h"

namespace xce::e2e {
namespace {

enum class How {
  kLead,     // happens to a primary under load
  kFollow,   // happens to any controller under load
  kElect,    // needs an election
  kInstall,  // needs a snapshot from another one
  kFound     // happens to a controller that is started for the first time
};

struct Point {
  const char* name;
  int passing;  // which one ends it
  How how;
};

const Point kPoints[] = {
    {"log.before_write", 30, How::kFollow},
    {"log.after_write", 30, How::kFollow},
    {"log.before_write", 40, How::kLead},
    {"log.after_write", 40, How::kLead},
    {"apply.before", 20, How::kLead},
    {"answer.before", 20, How::kLead},
    {"vote.before_write", 1, How::kElect},
    {"vote.before_write", 2, How::kElect},
    {"snapshot.before_rename", 1, How::kFollow},
    {"snapshot.after_rename", 1, How::kFollow},
    {"snapshot.before_rename", 1, How::kLead},
    {"snapshot.before_shortening", 1, How::kFollow},
    {"install.piece", 1, How::kInstall},
    {"install.before_rename", 1, How::kInstall},
    {"install.after_rename", 1, How::kInstall},
    {"log.segment_begun", 1, How::kFound},
    {"identity.before_write", 1, How::kFound},
};

class CrashPoint : public ClusterTest, public ::testing::WithParamInterface<Point> {
 protected:
  void TearDown() override {
    end_load();
    ClusterTest::TearDown();
  }
  // Submits without end, each under a key of its own.
  void begin_load() {
    load_ = std::thread([this] {
      Client client(cluster_->masters(), 60000);
      for (int i = 0; !stop_; ++i) {
        const std::string name = absl::StrCat("job-", i);
        const int64_t id = client.submit("true", name, cluster_->dir(), "key-" + name);
        if (stop_ && id < 0) return;
        const std::lock_guard<std::mutex> lock(mutex_);
        if (id <= 0)
          problem_ = absl::StrCat(name, ": ", xce_errname(static_cast<int>(id)));
        else if (!acknowledged_.emplace(id, name).second)
          problem_ = absl::StrCat("id ", id, " was given twice");
      }
    });
  }
  void end_load() {
    stop_ = true;
    if (load_.joinable()) load_.join();
  }
  size_t acknowledged() {
    const std::lock_guard<std::mutex> lock(mutex_);
    return acknowledged_.size();
  }
  bool more_acknowledged(size_t n) {
    const size_t wanted = acknowledged() + n;
    return wait_until([&] { return acknowledged() >= wanted; }, milliseconds(30000));
  }
  bool dies(int node) {
    return wait_until([&] { return !cluster_->controller(node).alive(); }, milliseconds(20000));
  }
  void restart(int node, const std::string& point) {
    cluster_->controller(node).kill9();
    cluster_->set_environment(node, point.empty()
                                        ? std::vector<std::string>()
                                        : std::vector<std::string>{"XCE_CRASH_AT=" + point});
    ASSERT_TRUE(cluster_->start_controller(node).ok());
  }
  // Makes `node` lead.
  void make_primary(int node) {
    ASSERT_TRUE(wait_until(
        [&] {
          if (!cluster_->controller(node).alive()) return true;  // it came to its point before
          const int primary = cluster_->wait_primary(-1, milliseconds(10000));
          if (primary == node || primary < 0) return primary == node;
          Client client(cluster_->address(primary), 3000);
          (void)xcecli_memberctrl(client.ctx(), XCE_MEMBER_TRANSFER, node + 1, "", 0);
          return cluster_->primary() == node;
        },
        milliseconds(30000)));
  }

  std::map<int64_t, std::string> acknowledged_;  // guarded by mutex_, as is the next one
  std::string problem_;
  std::mutex mutex_;
  std::atomic<bool> stop_{false};
  std::thread load_;
};

TEST_P(CrashPoint, LosesNothingAndDoesNothingTwice) {
  const Point point = GetParam();
  const std::string at = absl::StrCat(point.name, ":", point.passing);
  ClusterOptions options;
  options.controller_args = {"--snapshot-log-bytes", "60000", "--snapshot-trailing", "10"};
  start(options);
  begin_load();
  ASSERT_TRUE(more_acknowledged(20));
  const int primary = cluster_->wait_primary(-1, milliseconds(10000));
  ASSERT_GE(primary, 0);
  const int node = (primary + 1) % 3;
  switch (point.how) {
    case How::kFollow: restart(node, at); break;
    case How::kLead:
      restart(node, at);
      if (cluster_->controller(node).alive()) make_primary(node);
      break;
    case How::kElect:
      restart(node, at);
      ASSERT_TRUE(more_acknowledged(5));
      for (int i = 0; i < 5 && cluster_->controller(node).alive(); ++i) {
        const int leads = cluster_->wait_primary(-1, milliseconds(10000));
        if (leads >= 0 && leads != node) restart(leads, "");
        more_acknowledged(5);
      }
      break;
    case How::kInstall:
      cluster_->controller(node).kill9();
      ASSERT_TRUE(more_acknowledged(500));
      restart(node, at);
      break;
    case How::kFound:
      cluster_->controller(node).kill9();
      std::filesystem::remove_all(absl::StrCat(cluster_->dir(), "/c", node + 1));
      restart(node, at);
      ASSERT_TRUE(dies(node)) << "it never came to " << at;
      // An empty directory of a known node is refused by the others; a new start must at least not
      // take the half made one for a whole one.
      restart(node, "");
      ASSERT_TRUE(more_acknowledged(20));
      EXPECT_TRUE(cluster_->controller(node).alive());
      break;
  }
  if (point.how != How::kFound) {
    ASSERT_TRUE(dies(node)) << "it never came to " << at;
    ASSERT_TRUE(more_acknowledged(10)) << "the others go on";
    restart(node, "");
    ASSERT_TRUE(more_acknowledged(20));
    // It counts again: with it and one other, the cluster lives.
    const int gone = (node + 1) % 3;
    cluster_->controller(gone).kill9();
    ASSERT_TRUE(more_acknowledged(20));
    restart(gone, "");
  }
  end_load();
  EXPECT_EQ(problem_, "");
  Client client(cluster_->masters());
  const auto jobs = client.jobs();
  for (const auto& [id, name] : acknowledged_) {
    ASSERT_TRUE(jobs.count(id)) << "acknowledged job " << id << " is lost";
    EXPECT_EQ(jobs.at(id).name, name);
  }
  EXPECT_LE(jobs.size(), acknowledged_.size() + 1) << "one may be there without its answer";
}

INSTANTIATE_TEST_SUITE_P(Points, CrashPoint, ::testing::ValuesIn(kPoints), [](const auto& info) {
  std::string name = absl::StrCat(info.index, "_", info.param.name);
  for (char& c : name)
    if (c == '.') c = '_';
  return name;
});

}  // namespace
}  // namespace xce::e2e
