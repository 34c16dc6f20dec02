// What every scenario shares: a cluster that is torn down whole, logs shown when the test failed, a
// wall-clock deadline.
#ifndef XCE_E2E_FRAMEWORK_FIXTURE_H_
#define XCE_E2E_FRAMEWORK_FIXTURE_H_

#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdint>
#include <cstdio>
#include <map>
#include <memory>
#include <string>

#include "e2e/framework/cluster.h"

namespace xce::e2e {

class ClusterTest : public ::testing::Test {
 protected:
  static constexpr unsigned kDeadlineS = 240;

  void SetUp() override {
    xce_set_log_callback(
        [](xce_log_level_t level, const char* line, void*) {
          if (level >= XCE_LOG_WARN) fprintf(stderr, "libxce: %s\n", line);
        },
        nullptr);
    alarm(kDeadlineS);  // a hang must fail loudly
  }

  void start(const ClusterOptions& options) {
    auto started = Cluster::start(options);
    ASSERT_TRUE(started.ok()) << started.status().ToString();
    cluster_ = std::move(*started);
  }

  void TearDown() override {
    if (cluster_ != nullptr && HasFailure())
      fprintf(stderr, "%s\n", cluster_->log_tails(60).c_str());
    cluster_.reset();
    // A controller's reaper may outlive it for a moment.
    if (!wait_until([] { return living_descendants().empty(); }, milliseconds(2000)))
      ADD_FAILURE() << living_descendants().front();
    alarm(0);
  }

  // Kills the primary with SIGKILL; its number, or -1 when there was none within the limit.
  int kill_primary() {
    const int node = cluster_->wait_primary(-1, milliseconds(10000));
    if (node >= 0) cluster_->controller(node).kill9();
    return node;
  }

  // That controller's own word on why it does not serve, or "ok"; empty when it does not answer.
  std::string trouble(int node) {
    Client client(cluster_->address(node), 2000);
    xce_cluster_status_t* status = nullptr;
    if (xcecli_clusterstatus(client.ctx(), &status) < 0) return "";
    std::string words = status->disk;
    xce_free_cluster_status(status);
    return words;
  }

  // Submits n jobs, which must be there from then on: expect_acknowledged().
  void submit_jobs(Client* client, int n) {
    for (int i = 0; i < n; ++i) {
      const std::string name = "job-" + std::to_string(acknowledged_.size());
      const int64_t id = client->submit("true", name, cluster_->dir(), "key-" + name);
      ASSERT_GT(id, 0) << xce_errname(static_cast<int>(id));
      ASSERT_TRUE(acknowledged_.emplace(id, name).second) << "id " << id << " was given twice";
    }
  }
  // These jobs, and no others.
  void expect_acknowledged() {
    Client client(cluster_->masters());
    const auto jobs = client.jobs();
    EXPECT_EQ(jobs.size(), acknowledged_.size());
    for (const auto& [id, name] : acknowledged_) {
      ASSERT_TRUE(jobs.count(id)) << "acknowledged job " << id << " is lost";
      EXPECT_EQ(jobs.at(id).name, name);
    }
  }

  std::unique_ptr<Cluster> cluster_;
  std::map<uint64_t, std::string> acknowledged_;  // jobs, with their names
};

}  // namespace xce::e2e

#endif  // XCE_E2E_FRAMEWORK_FIXTURE_H_
