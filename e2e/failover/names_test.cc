// What surrounds the daemons fails: names that have several addresses, name servers that are slow
// or gone. The daemons know the controllers by name; this program by number.
#include <gtest/gtest.h>

#include "e2e/framework/fixture.h"

namespace xce::e2e {
namespace {

using Names = SystemFaults::Names;

class NamesTest : public ClusterTest {
 protected:
  void start_with_names() {
    ClusterOptions options;
    options.names = true;
    options.workers = options.schedulers = 1;
    start(options);
  }
  // A job is submitted, placed and run: controllers, scheduler and worker have found one another.
  void expect_a_job_runs(int limit_ms) {
    Client client(cluster_->masters());
    const int64_t id = client.submit("true", "probe", cluster_->dir());
    ASSERT_GT(id, 0);
    EXPECT_TRUE(wait_until(
        [&] {
          const auto jobs = client.jobs();
          const auto job = jobs.find(static_cast<uint64_t>(id));
          return job != jobs.end() && job->second.state == XCE_JOB_COMPLETED;
        },
        milliseconds(limit_ms)))
        << "job " << id << " has not run";
  }
};

TEST_F(NamesTest, ASecondAddressOfANameIsTried) {
  start_with_names();
  cluster_->names().set_names(Names::kIpv6First);
  for (int node = 0; node < 3; ++node) cluster_->controller(node).kill9();
  for (int node = 0; node < 3; ++node) ASSERT_TRUE(cluster_->start_controller(node).ok());
  ASSERT_GE(cluster_->wait_primary(-1, milliseconds(10000)), 0) << "no primary is elected";
  expect_a_job_runs(10000);
}

TEST_F(NamesTest, AFailoverNeedsNoNameServer) {
  start_with_names();
  expect_a_job_runs(10000);
  cluster_->names().set_names(Names::kUnknown);
  const int first = kill_primary();
  ASSERT_GE(cluster_->wait_primary(first, milliseconds(10000)), 0);
  expect_a_job_runs(10000);
  // The one that comes back knows nobody's address. With the third gone it is needed.
  ASSERT_TRUE(cluster_->start_controller(first).ok());
  const int second = kill_primary();
  ASSERT_GE(cluster_->wait_primary(second, milliseconds(15000)), 0);
}

TEST_F(NamesTest, ASlowNameServerDelaysAStartAndNothingElse) {
  start_with_names();
  expect_a_job_runs(10000);
  cluster_->names().set_name_delay_ms(5000);
  const int first = kill_primary();
  ASSERT_GE(cluster_->wait_primary(first, milliseconds(3000)), 0);
  expect_a_job_runs(4000);
  cluster_->worker(0).kill9();
  ASSERT_TRUE(cluster_->start_worker(0).ok());
  expect_a_job_runs(15000);
}

TEST_F(NamesTest, AUserDatabaseThatHangsDelaysAStartAndNothingElse) {
  start_with_names();
  expect_a_job_runs(10000);
  cluster_->names().set_user_delay_ms(600'000);
  const int first = kill_primary();
  ASSERT_GE(cluster_->wait_primary(first, milliseconds(3000)), 0);
  expect_a_job_runs(4000);
  cluster_->worker(0).kill9();
  ASSERT_TRUE(cluster_->start_worker(0).ok());
  expect_a_job_runs(15000);
}

}  // namespace
}  // namespace xce::e2e
