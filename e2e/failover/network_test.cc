// Networks that fail in part. Cables: hosts with networks of their own, whose cables are pulled;
// nothing answers for whoever is cut off, no connection ends by itself. Everything speaks TLS,
// since nothing is loopback. Needs root; skipped, with the reason, where it may not make networks.
// Routes: single ways between daemons and controllers.

#include "e2e/framework/run.h"
#include "e2e/failover/loaded.h"

namespace xce::e2e {
namespace {

constexpr int kControllers = 3, kWorkers = 2;
constexpr double kLongestPauseMs = 15000;

class Cables : public LoadedTest {
 protected:
  void start_on_network(ClusterOptions options) {
    auto made = Network::make(kControllers + kWorkers);
    if (absl::IsPermissionDenied(made.status())) GTEST_SKIP() << made.status().message();
    ASSERT_TRUE(made.ok()) << made.status();
    network_ = std::move(*made);
    options.network = network_.get();
    options.workers = kWorkers;
    options.tls = true;
    ASSERT_NO_FATAL_FAILURE(start_whole(options));
  }
  std::unique_ptr<Network> network_;
};

TEST_F(Cables, ThePrimarysIsPulled) {
  ASSERT_NO_FATAL_FAILURE(start_on_network({}));
  if (IsSkipped()) return;
  ASSERT_NO_FATAL_FAILURE(submit_long_jobs(3));
  begin_load();
  for (int round = 0; round < 3; ++round) {
    const int primary = cluster_->wait_primary(-1, kLimit);
    ASSERT_GE(primary, 0);
    ASSERT_TRUE(network_->pull(primary).ok());
    EXPECT_TRUE(progress(15)) << "round " << round;
    EXPECT_GE(cluster_->wait_primary(primary, kLimit), 0);
    ASSERT_TRUE(network_->plug(primary).ok());
    EXPECT_TRUE(progress(5));
  }
  double longest_ms = 0;
  end_load(&longest_ms);
  printf("longest pause of a caller %.0f ms\n", longest_ms);
  EXPECT_LT(longest_ms, kLongestPauseMs);
}

TEST_F(Cables, AWorkersIsPulledForLongerThanItsLeases) {
  ClusterOptions options;
  options.controller_args = {"--lease-ms", "3000", "--host-grace-ms", "1000"};
  options.worker_args = {"--hello-interval-ms", "200"};
  requeue_ = true;
  ASSERT_NO_FATAL_FAILURE(start_on_network(options));
  if (IsSkipped()) return;
  begin_load();
  EXPECT_TRUE(progress(20));
  ASSERT_TRUE(network_->pull(cluster_->worker_host(0)).ok());
  EXPECT_TRUE(host_is(XCE_HOST_GONE));
  EXPECT_TRUE(progress(20)) << "on the other worker";
  ASSERT_TRUE(network_->plug(cluster_->worker_host(0)).ok());
  EXPECT_TRUE(host_is(XCE_HOST_UP));
  end_load();
  printf("started again after their host was lost: %d\n", verdict_.attempts_again);
}

// Each host is alone for a while: nobody can be asked anything, nothing is lost.
TEST_F(Cables, AllArePulled) {
  ASSERT_NO_FATAL_FAILURE(start_on_network({}));
  if (IsSkipped()) return;
  ASSERT_NO_FATAL_FAILURE(submit_long_jobs(2));
  begin_load();
  const size_t from = cluster_->log("worker1").size();
  for (int host = 0; host < kControllers + kWorkers; ++host) ASSERT_TRUE(network_->pull(host).ok());
  EXPECT_TRUE(says("worker1", from, "no controller"));
  for (int host = 0; host < kControllers + kWorkers; ++host) ASSERT_TRUE(network_->plug(host).ok());
  EXPECT_TRUE(progress(15));
  end_load();
}

// TCP gives up after 30 s, the leases expire, and a step's hosts once gave up 60 s later.
TEST_F(Cables, AStepOnTwoHostsOutlastsAnOutageOfTheSwitch) {
  constexpr milliseconds kOutage{100'000};
  ASSERT_NO_FATAL_FAILURE(start_on_network({}));
  if (IsSkipped()) return;
  const std::string work = cluster_->dir() + "/work";
  const ClientTls tls = cluster_->user_certificate();
  const std::vector<std::string> env = {"XCE_MASTERS=" + cluster_->masters(),
                                        "XCE_TLS_CA=" + tls.ca, "XCE_TLS_CERT=" + tls.cert,
                                        "XCE_TLS_KEY=" + tls.key};
  const std::string task =
      "echo begun | tee -a tasks; until [ -e gate ]; do echo; sleep 0.2; done";
  const std::string script = absl::StrCat(
      find_program("cli/xce"), " run --job $XCE_JOB_ID --tasks 2 -- sh -c '", task, "' > heard");
  const Finished submitted = run("cli/xce",
                                 {"submit", "--quiet", "--nodes", "2", "--wait-for-hosts",
                                  "--workdir", work, "--output", "out", "--", "sh", "-c", script},
                                 env);
  ASSERT_EQ(submitted.code, 0) << submitted.err;
  const uint64_t id = std::stoull(submitted.out);
  // Tasks start before their hosts reach the command, and a host that never has gives up after a
  // minute (docs/start/guarantees.md). Output proves that both have reached it.
  const auto both_are_heard = [&] {
    const std::string heard = read_file(work + "/heard");
    return heard.find("begun") != heard.rfind("begun");
  };
  ASSERT_TRUE(wait_until(both_are_heard, kLimit)) << read_file(work + "/out");

  for (int i = 0; i < kWorkers; ++i) ASSERT_TRUE(network_->pull(cluster_->worker_host(i)).ok());
  const auto has_ended = [&] { return client_->jobs()[id].state >= XCE_JOB_COMPLETED; };
  EXPECT_FALSE(wait_until(has_ended, kOutage));
  for (int i = 0; i < kWorkers; ++i) ASSERT_TRUE(network_->plug(cluster_->worker_host(i)).ok());
  EXPECT_TRUE(host_is(XCE_HOST_UP));
  open_gate();
  ASSERT_TRUE(wait_until(has_ended, kLimit));
  EXPECT_EQ(client_->jobs()[id].state, XCE_JOB_COMPLETED) << read_file(work + "/out");
  EXPECT_EQ(read_file(work + "/tasks"), "begun\nbegun\n");
}

// The daemons lose the way to the primary, which its peers still reach.
class Routes : public LoadedTest {
 protected:
  void cut_daemons_from(int controller) {
    std::vector<int> daemons = {Cluster::apiserver_node()};
    for (int i = 0; i < cluster_->workers(); ++i) daemons.push_back(Cluster::worker_node(i));
    for (int i = 0; i < cluster_->schedulers(); ++i) daemons.push_back(Cluster::scheduler_node(i));
    for (const int from : daemons) cluster_->links().set_link(from, controller, LinkMode::kFrozen);
  }
  JobRow job(int64_t id) { return client_->jobs()[static_cast<uint64_t>(id)]; }
};

TEST_F(Routes, APrimaryThatOnlyItsPeersReachHandsOver) {
  constexpr int kLeaseMs = 15000;
  ClusterOptions options;
  options.daemon_links = true;
  options.controller_args = {"--lease-ms", absl::StrCat(kLeaseMs)};
  ASSERT_NO_FATAL_FAILURE(start_whole(options));
  if (!cluster_->links_work()) GTEST_SKIP() << "no preloaded library under a sanitizer";
  xce_job_spec_t spec;
  xce_job_spec_init(&spec);
  const char* args[] = {"/bin/sh", "-c", "while [ ! -e gate ]; do sleep 0.05; done"};
  const std::string work = cluster_->dir() + "/work";
  spec.args = args;
  spec.nargs = 3;
  spec.name = "requeued if need be";
  spec.work_dir = work.c_str();
  spec.requeue = true;
  const int64_t long_job = client_->submit(spec);
  ASSERT_GT(long_job, 0);
  ASSERT_TRUE(wait_until([&] { return job(long_job).state == XCE_JOB_RUNNING; }, kLimit));
  const int lost = cluster_->wait_primary(-1, kLimit);
  ASSERT_GE(lost, 0);
  const auto since = Clock::now();
  cut_daemons_from(lost);
  const int next = cluster_->wait_primary(lost, kLimit);
  ASSERT_GE(next, 0);
  const int64_t short_job = client_->submit("true", "served again", work);
  ASSERT_GT(short_job, 0);
  EXPECT_TRUE(wait_until([&] { return job(short_job).state == XCE_JOB_COMPLETED; }, kLimit));
  const double pause_s = std::chrono::duration<double>(Clock::now() - since).count();
  printf("a job ran %.1f s after the primary was cut off from all daemons\n", pause_s);
  const Finished status =
      run("cli/xce", {"cluster", "status"}, {"XCE_MASTERS=" + cluster_->masters(), "NO_COLOR=1"});
  EXPECT_TRUE(absl::StrContains(
      status.out, absl::StrCat("controller ", lost + 1, " handed the primary role over")))
      << status.out << status.err;
  // Not a state to wait for: the leases of before would have run out by then.
  wait_until([&] { return Clock::now() - since > milliseconds(kLeaseMs + 2000); }, kLimit);
  EXPECT_EQ(cluster_->primary(), next) << "the role went on";
  open_gate();
  EXPECT_TRUE(wait_until([&] { return job(long_job).state == XCE_JOB_COMPLETED; }, kLimit));
  EXPECT_EQ(job(long_job).attempt, 1u);
}

}  // namespace
}  // namespace xce::e2e
