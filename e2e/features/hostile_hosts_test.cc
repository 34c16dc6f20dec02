// What a job, or who has a host, may do to others: no more than a job of its own user may.
#include <sys/stat.h>
#include <unistd.h>

#include <string>

#include "absl/strings/match.h"
#include "e2e/features/hostile.h"

namespace xce::e2e {
namespace {

using wire::Request;

class HostileHosts : public HostileTest {
 protected:
  // A worker as an operator would start it, without the flags that tests add.
  absl::Status start_plain_worker(Process* worker, const ClientTls& tls) {
    std::vector<std::string> argv = {find_program("worker/xcecd"),
                                     "--peers",
                                     cluster_->masters(),
                                     "--name",
                                     "plain",
                                     "--data-dir",
                                     cluster_->dir() + "/plain"};
    if (!tls.ca.empty())
      argv.insert(argv.end(), {"--tls-ca", tls.ca, "--tls-cert", tls.cert, "--tls-key", tls.key});
    return worker->start(argv, cluster_->dir() + "/logs/plain.log");
  }
};

// The key of one host's worker, or a scheduler's, opens nobody's script, environment or arguments.
TEST_F(HostileHosts, NoOtherHostAndNoSchedulerReadsAJob) {
  start_one();
  const auto ann = connect(Role::kUser, "", "ann", 4002);
  ASSERT_NE(submit(ann.get(), 1,
                   [](wire::JobSpec::Builder spec) {
                     spec.initArgs(2).set(0, "login");
                     spec.getArgs().set(1, "password");
                     spec.initEnv(1).set(0, "KEY=secret");
                   }),
            0u);
  for (const Role role : {Role::kWorker, Role::kScheduler, Role::kUser}) {
    const auto other = connect(role, "other", "mallory", 4001);
    for (const bool history : {false, true}) {
      const auto list = other->call([&](Request::Builder request) {
        auto op = request.initOp();
        (history ? op.initJobHist() : op.initJobList()).setFull(true);
      });
      ASSERT_NE(list, nullptr);
      if (!list->reply().getBody().isJobs()) continue;
      for (const auto job : list->reply().getBody().getJobs().getJobs()) {
        EXPECT_EQ(job.getSpec().getArgs().size(), 0u) << name_of(role);
        EXPECT_EQ(job.getSpec().getEnv().size(), 0u) << name_of(role);
      }
    }
  }
}

// Without TLS everybody who reaches the controller would be root here.
TEST_F(HostileHosts, ARootWorkerWithoutTlsWantsToBeTold) {
  if (geteuid() != 0) GTEST_SKIP() << "only root can start a worker as root";
  start_one();
  Process worker;
  ASSERT_TRUE(start_plain_worker(&worker, {}).ok());
  EXPECT_GT(worker.wait(milliseconds(5000)), 0) << "it runs, and its jobs are root's";
  EXPECT_TRUE(absl::StrContains(cluster_->log("plain"), "--jobs-as")) << cluster_->log("plain");
}

// Who may submit for others, as the apiserver and its administrators, is not root on the hosts.
TEST_F(HostileHosts, AnAdministratorOfTheQueueIsNotRoot) {
  if (geteuid() != 0) GTEST_SKIP() << "only root can start a worker as root";
  ClusterOptions options;
  options.controllers = 1;
  options.schedulers = 1;
  options.tls = true;
  start(options);
  Process worker;
  ASSERT_TRUE(start_plain_worker(&worker, cluster_->certificate("worker", "plain")).ok());
  ASSERT_TRUE(cluster_->wait_hosts(1, milliseconds(10000))) << cluster_->log("plain");
  Client root(cluster_->masters(), kAnswerMs, cluster_->certificate("user", "root"));
  const std::string mark = cluster_->dir() + "/root-was-here";
  const int64_t id = root.submit("id -u > " + mark, "root's", cluster_->dir());
  if (id > 0)
    wait_until(
        [&] {
          const auto jobs = root.jobs();
          return jobs.count(id) == 0 || jobs.at(id).state >= XCE_JOB_COMPLETED;
        },
        milliseconds(5000));
  EXPECT_EQ(read_file(mark), "");
}

TEST_F(HostileHosts, AJobThatAskedForNoGpuSeesNone) {
  start_one({}, 1, {"--gres", "gpu:2"});
  Client ann(cluster_->masters());
  const std::string out = cluster_->dir() + "/gpus";
  const int64_t id =
      ann.submit("echo \"<${CUDA_VISIBLE_DEVICES-any}>\" > " + out, "look", cluster_->dir());
  ASSERT_GT(id, 0);
  EXPECT_TRUE(wait_until([&] { return !read_file(out).empty(); }, milliseconds(10000)));
  EXPECT_EQ(read_file(out), "<>\n");
}

// The file hangs when it is opened, as one of a file server that is away does.
TEST_F(HostileHosts, AJobWhoseOutputIsAPipeCanBeKilled) {
  start_one({}, 1);
  const std::string pipe = cluster_->dir() + "/pipe";
  ASSERT_EQ(mkfifo(pipe.c_str(), 0600), 0);
  Client ann(cluster_->masters());
  const char* const args[] = {"true"};
  xce_job_spec_t spec;
  xce_job_spec_init(&spec);
  spec.args = args;
  spec.nargs = 1;
  spec.work_dir = cluster_->dir().c_str();
  spec.stdout_path = pipe.c_str();
  const int64_t id = ann.submit(spec);
  ASSERT_GT(id, 0);
  wait_until([&] { return ann.jobs()[id].state == XCE_JOB_STARTING; }, milliseconds(5000));
  EXPECT_EQ(xce({"kill", absl::StrCat(id)}).code, 0);
  EXPECT_TRUE(
      wait_until([&] { return ann.jobs()[id].state >= XCE_JOB_COMPLETED; }, milliseconds(10000)))
      << "it holds its processors for ever";
}

}  // namespace
}  // namespace xce::e2e
