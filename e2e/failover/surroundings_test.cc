// What surrounds the daemons is slow, wrong or gone: the rows of the table in e2e/requirements.md
// that no other story shows. In each, jobs go on, and somebody who asks is told the cause.
#include <sys/resource.h>

#include <map>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "e2e/framework/fixture.h"
#include "e2e/framework/run.h"
#include "model/tls/pki.h"

namespace xce::e2e {
namespace {

constexpr milliseconds kLimit{30000};

class Surroundings : public ClusterTest {
 protected:
  Finished xce(const std::vector<std::string>& args) {
    const ClientTls tls = cluster_->user_certificate();
    return run("cli/xce", args,
               {"XCE_MASTERS=" + cluster_->masters(), "NO_COLOR=1", "XCE_TLS_CA=" + tls.ca,
                "XCE_TLS_CERT=" + tls.cert, "XCE_TLS_KEY=" + tls.key});
  }
  // Waits until a command's output has these words.
  bool tells(const std::vector<std::string>& args, const std::string& words) {
    return wait_until(
        [&] {
          const Finished done = xce(args);
          return absl::StrContains(done.out + done.err, words);
        },
        kLimit);
  }
  bool logs(const std::string& daemon, const std::string& words) {
    return wait_until([&] { return absl::StrContains(cluster_->log(daemon), words); }, kLimit);
  }
  void expect_a_job_runs(const std::string& when) {
    const Finished done = xce({"run", "--", "true"});
    EXPECT_EQ(done.code, 0) << when << ": " << done.err;
  }
};

TEST_F(Surroundings, LogsThatNobodyReadsStopNobody) {
  ClusterOptions options;
  options.workers = options.schedulers = 1;
  options.log_pipes = true;
  ASSERT_NO_FATAL_FAILURE(start(options));
  std::vector<Process*> daemons = {&cluster_->worker(0), &cluster_->scheduler(0)};
  for (int i = 0; i < 3; ++i) daemons.push_back(&cluster_->controller(i));
  for (Process* daemon : daemons) daemon->read_log(false);
  const int first = kill_primary();
  const int next = cluster_->wait_primary(first, kLimit);
  ASSERT_GE(next, 0);
  expect_a_job_runs("with full pipes");
  for (Process* daemon : daemons) daemon->read_log(true);
  ASSERT_TRUE(cluster_->start_controller(first).ok());
  // It says something again.
  EXPECT_TRUE(wait_until([&] { return xce({"cluster", "transfer"}).code == 0; }, kLimit));
  EXPECT_TRUE(logs(absl::StrCat("controller", next + 1), "log lines were dropped"));
}

TEST_F(Surroundings, AControllerWithLittleMemoryTakesNoMoreJobsAndSaysSo) {
  ASSERT_NO_FATAL_FAILURE(start({}));
  const int primary = cluster_->wait_primary(-1, kLimit);
  const pid_t pid = cluster_->controller(primary).pid();
  const std::string pages = read_file(absl::StrCat("/proc/", pid, "/statm"));
  const auto space = static_cast<rlim_t>(std::atoll(pages.c_str()) * sysconf(_SC_PAGESIZE));
  rlimit before;
  ASSERT_EQ(prlimit(pid, RLIMIT_AS, nullptr, &before), 0);
  const rlimit little = {space / 92 * 100, before.rlim_max};
  ASSERT_EQ(prlimit(pid, RLIMIT_AS, &little, nullptr), 0);
  EXPECT_TRUE(tells({"cluster", "status"}, "of memory that ulimit -v allows"));
  const Finished refused = xce({"--deadline", "3s", "submit", "--", "true"});
  EXPECT_NE(refused.code, 0);
  EXPECT_TRUE(absl::StrContains(refused.err, "memory")) << refused.err;
  ASSERT_EQ(prlimit(pid, RLIMIT_AS, &before, nullptr), 0);
  EXPECT_TRUE(wait_until([&] { return xce({"submit", "--", "true"}).code == 0; }, kLimit));
}

TEST_F(Surroundings, WhoeverAsksWithoutNamesIsToldSo) {
  const std::string dir = make_temp_dir("names");
  SystemFaults faults(dir + "/faults");
  faults.set_names(SystemFaults::Names::kUnknown);
  std::vector<std::string> env = faults.environment();
  env.insert(env.end(), {"XCE_MASTERS=c1.xce.test:9990,c2.xce.test:9990", "NO_COLOR=1"});
  const Finished done = run("cli/xce", {"--deadline", "2s", "cluster", "status"}, env);
  EXPECT_TRUE(absl::StrContains(done.out, "unknown host name")) << done.out << done.err;
  remove_tree(dir);
}

TEST_F(Surroundings, WaysThatAreSlowOrGone) {
  ClusterOptions options;
  options.links = options.daemon_links = true;
  options.workers = options.schedulers = 2;
  options.controller_args = {"--host-grace-ms", "1500"};
  options.worker_args = {"--hello-interval-ms", "300"};
  ASSERT_NO_FATAL_FAILURE(start(options));
  if (!cluster_->links_work()) GTEST_SKIP() << "no preloaded library under a sanitizer";
  const int primary = cluster_->wait_primary(-1, kLimit);
  ASSERT_GE(primary, 0);

  cluster_->links().set_delay(milliseconds(50));
  for (int i = 0; i < 5; ++i) expect_a_job_runs("each byte takes 50 ms");
  EXPECT_EQ(cluster_->wait_primary(-1, kLimit), primary) << "slow is not dead";
  cluster_->open_ways();

  ASSERT_TRUE(wait_until([&] { return cluster_->active_scheduler() >= 0; }, kLimit));
  const int active = cluster_->active_scheduler();
  cluster_->set_way(Cluster::scheduler_node(active), primary, LinkMode::kFrozen);
  expect_a_job_runs("the active scheduler does not reach the primary");
  EXPECT_TRUE(tells({"cluster", "status"}, absl::StrCat("sched", 2 - active)));
  cluster_->open_ways();

  cluster_->set_way(Cluster::worker_node(0), primary, LinkMode::kFrozen);
  EXPECT_TRUE(tells({"hosts"}, "UNREACHABLE"));
  expect_a_job_runs("one host does not reach the primary");
  EXPECT_EQ(cluster_->wait_primary(-1, kLimit), primary);
  cluster_->open_ways();
  EXPECT_TRUE(cluster_->wait_hosts(2, kLimit));
}

TEST_F(Surroundings, ACertificateThatHasEndedIsNamedOnBothSides) {
  ClusterOptions options;
  options.tls = true;
  options.workers = options.schedulers = 1;
  options.controller_args = {"--host-grace-ms", "1500"};
  ASSERT_NO_FATAL_FAILURE(start(options));
  net::CertIdentity host;
  host.role = Role::kWorker;
  host.name = "host1";
  const std::string pki = cluster_->dir() + "/pki";
  ASSERT_TRUE(net::pki_issue(pki, host, -1).ok());
  cluster_->worker(0).kill9();
  ASSERT_TRUE(cluster_->start_worker(0).ok());
  EXPECT_TRUE(logs("worker1", "expired"));
  const int primary = cluster_->wait_primary(-1, kLimit);
  EXPECT_TRUE(logs(absl::StrCat("controller", primary + 1), "expired"));
  EXPECT_TRUE(tells({"hosts"}, "UNREACHABLE"));
  ASSERT_TRUE(net::pki_issue(pki, host).ok());
  EXPECT_TRUE(cluster_->wait_hosts(1, kLimit)) << "the new one is read without a restart";
  expect_a_job_runs("with a new certificate");
}

}  // namespace
}  // namespace xce::e2e
