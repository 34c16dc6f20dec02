#include "controller/state/operations/jobs/admission/mistakes.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "controller/state/testing/state_testutil.h"

namespace xce::state {
namespace {

// Two hosts with four CPUs each, of which n2 has two GPUs.
struct MistakeCluster : Cluster {
  explicit MistakeCluster(ClusterVersion version = kVersion08) : Cluster(version) {
    join_host("n1", 4);
    join_host("n2", 4, 1000, 1, {{"gpu:h100", 2, {0, 1}}});
  }
  std::string refusal_of(JobSpec spec) {
    const Result result = run(alice(), std::move(spec));
    return result.status == 0 ? "" : std::string(result.message.code());
  }
};

JobSpec job_with_resource(const std::string& name, uint32_t count) {
  JobSpec spec = a_job();
  spec.gres = {{name, count}};
  return spec;
}

TEST(Mistakes, AJobThatFitsNoHostIsRefusedWithTheCause) {
  MistakeCluster c;
  EXPECT_EQ(c.refusal_of(job_with_resource("gpu:h100", 2)), "");
  EXPECT_EQ(c.refusal_of(job_with_resource("gpus", 1)), "resource_unknown");
  EXPECT_EQ(c.run(alice(), job_with_resource("gpu:h10", 1)).message.text(),
            "no eligible host has the resource gpu:h10:1; the hosts have: gpu:h100; to wait until "
            "suitable hosts join, use --wait-for-hosts");
  JobSpec job = a_job();
  job.cpus = 5;
  EXPECT_EQ(c.refusal_of(job), "hosts_lack_cpus");
  job.cpus = 9;
  EXPECT_EQ(c.refusal_of(job), "queue_has_too_few_cpus");
  job = a_job();
  job.memory_mb = 1001;
  EXPECT_EQ(c.refusal_of(job), "hosts_lack_memory");
  job = a_job();
  job.nodes = 3;
  EXPECT_EQ(c.refusal_of(job), "too_few_eligible_hosts");
}

TEST(Mistakes, AJobMayWaitForHostsOnRequestOrWhileThereAreNone) {
  const JobSpec job = job_with_resource("gpu:b200", 1);
  EXPECT_EQ(Cluster(kVersion08).run(alice(), job).status, 0);
  MistakeCluster c;
  EXPECT_EQ(c.refusal_of(c.with([](JobOptions& o) { o.wait_for_hosts = true; }, job)), "");
  EXPECT_EQ(MistakeCluster(kVersion07).refusal_of(job), "");
}

TEST(Mistakes, AChangeAfterWhichTheJobFitsNoHostIsRefused) {
  MistakeCluster c;
  JobControl change{{c.run(alice(), a_job()).job}, JobAction::kModify};
  change.modify_mask = bit_of(JobChange::cpus);
  change.modify.cpus = 5;
  EXPECT_EQ(c.run(alice(), change).status, E_XCE_INVALID);
  change.modify.cpus = 4;
  EXPECT_EQ(c.run(alice(), change).status, 0);
}

TEST(Mistakes, AMoveToAQueueWhoseHostsCannotRunTheJobIsRefused) {
  MistakeCluster c;
  QueueControl plain;
  plain.queue.name = "plain";
  plain.queue.hosts = "n1";
  ASSERT_EQ(c.run(root(), plain).message, "");
  JobControl move{{c.run(alice(), job_with_resource("gpu", 1)).job}, JobAction::kModify};
  move.modify_mask = bit_of(JobChange::queue);
  move.modify.queue = "plain";
  EXPECT_EQ(c.run(alice(), move).status, E_XCE_INVALID);
  move.ids = {c.run(alice(), a_job()).job};
  EXPECT_EQ(c.run(alice(), move).message, "");
}

TEST(Mistakes, AnExcludedHostMustExist) {
  MistakeCluster c;
  EXPECT_EQ(c.refusal_of(c.with([](JobOptions& o) { o.refused_hosts = "n1"; })), "");
  EXPECT_EQ(c.refusal_of(c.with([](JobOptions& o) { o.refused_hosts = "n1,n02"; })),
            "excluded_host_unknown");
}

TEST(Mistakes, PathsMayBeginInTheHomeDirectory) {
  MistakeCluster c;
  JobSpec job = a_job();
  job.work_dir = "~";
  job.stdout_path = std::string("~/logs/%j.out");
  EXPECT_EQ(c.refusal_of(job), "home_unknown");
  job.body = std::make_shared<const JobBody>(
      JobBody{"", {"true"}, std::vector<std::string>{"HOME=/home/100%"}});
  const JobSpec stored = c.state.job(c.run(alice(), job).job)->spec;
  EXPECT_EQ(stored.work_dir, "/home/100%");
  EXPECT_EQ(stored.stdout_path.get(), "/home/100%%/logs/%j.out");
}

TEST(Mistakes, PathsThatOnlyAShellWouldExpandAreRefused) {
  MistakeCluster c;
  const auto refusal = [&c](const std::string& output, bool slurm = false) {
    JobSpec job = c.with([slurm](JobOptions& o) { o.slurm = slurm; });
    job.work_dir = "/data/a$b";
    job.stdout_path = output;
    return c.refusal_of(job);
  };
  for (const char* path : {"$HOME/out", "${SCRATCH}/out", "/data/~/out", "~ann/out", "out.$ID"})
    EXPECT_EQ(refusal(path), "path_not_expanded") << path;
  for (const char* path : {"out~", "~out", "cost$", "a/~b/out", "/data/a$b/out"})
    EXPECT_EQ(refusal(path), "") << path;
  EXPECT_EQ(refusal("out.$ID", /*slurm=*/true), "");
  EXPECT_EQ(refusal("$HOME/out", /*slurm=*/true), "path_not_expanded");
  JobSpec job = a_job();
  job.work_dir = "/data/$SCRATCH/run";
  EXPECT_EQ(c.refusal_of(job), "path_not_expanded");
}

TEST(Mistakes, AJobOfSlurmGetsTheStoredSpellingOfItsQos) {
  MistakeCluster c;
  Policy policy;
  policy.kind = PolicyKind::kQos;
  policy.qos.name = "High";
  ASSERT_EQ(c.run(root(), PolicyControl{false, policy}).status, 0);
  JobSpec job = c.with([](JobOptions& o) { o.qos = "high"; });
  EXPECT_NE(c.run(root(), job).status, 0);
  const Result result = c.run(root(), c.with([](JobOptions& o) { o.slurm = true; }, job));
  ASSERT_EQ(result.status, 0) << result.message;
  EXPECT_EQ(c.state.job(result.job)->spec.options->qos, "High");
}

}  // namespace
}  // namespace xce::state
