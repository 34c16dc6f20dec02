#include "slurm/submit/job_update.h"

#include <gtest/gtest.h>

namespace xce::slurm {
namespace {

JobUpdate update_of(const std::vector<std::string>& words) {
  std::vector<cli::Setting> settings;
  for (const std::string& word : words) settings.push_back(cli::read_setting(word));
  const auto update = JobUpdate::of(settings, {});
  EXPECT_TRUE(update.ok()) << update.status();
  return update.value_or(JobUpdate());
}

TEST(JobUpdate, WhatIsNamedIsChangedAndNothingElse) {
  const JobControl control =
      update_of({"TimeLimit=9", "jobname=renamed", "Partition=short", "MinMemoryNode=300"})
          .for_job({});
  EXPECT_EQ(control.modify_mask, bit_of(JobChange::time_limit_s) | bit_of(JobChange::name) |
                                     bit_of(JobChange::queue) | bit_of(JobChange::memory_mb));
  EXPECT_EQ(control.modify.time_limit_s, 540u);
  EXPECT_EQ(control.modify.name, "renamed");
  EXPECT_EQ(control.modify.queue, "short");
  EXPECT_EQ(control.modify.memory_mb, 300u);
}

TEST(JobUpdate, ProcessorsAreSharedByTheTasks) {
  Job job;
  EXPECT_EQ(update_of({"NumCPUs=2"}).for_job(job).modify.cpus, 2u);
  JobOptions options;
  options.tasks = 3;
  job.spec.options = options;
  EXPECT_EQ(update_of({"NumCPUs=8"}).for_job(job).modify.cpus, 3u);
  EXPECT_EQ(update_of({"NumCPUs=8", "NumTasks=4"}).for_job(job).modify.cpus, 2u);
  job.spec.options = JobOptions();
  EXPECT_EQ(update_of({"NumCPUs=8", "NumNodes=2"}).for_job(job).modify.cpus, 4u);
}

TEST(JobUpdate, TasksPerNodeFollowTheNodes) {
  for (const bool given : {false, true}) {
    Job job;
    JobOptions options;
    options.tasks = 4;
    options.tasks_per_host = 2;
    options.tasks_given = given;
    job.spec.options = options;
    job.spec.nodes = 2;
    const JobControl control = update_of({"NumNodes=3"}).for_job(job);
    EXPECT_NE(control.modify_mask & bit_of(JobChange::tasks), 0U);
    EXPECT_EQ(control.modify.options->tasks, 6U);
    EXPECT_TRUE(update_of({"NumTasks=4"}).for_job(job).modify.options->tasks_given);
  }
}

TEST(JobUpdate, TimeLimitsGrowAndShrink) {
  Job job;
  job.spec.time_limit_s = 600;
  EXPECT_EQ(update_of({"TimeLimit=+5"}).for_job(job).modify.time_limit_s, 900u);
  EXPECT_EQ(update_of({"TimeLimit=-5"}).for_job(job).modify.time_limit_s, 300u);
  EXPECT_EQ(update_of({"TimeLimit=-60"}).for_job(job).modify.time_limit_s, 60u);
}

TEST(JobUpdate, ADifferenceOfZeroKeepsTheTimeLimit) {
  Job job;
  job.spec.time_limit_s = 30;
  for (const char* const change : {"TimeLimit=+0", "TimeLimit=-0", "TimeLimit=-00:00:00"})
    EXPECT_EQ(update_of({change}).for_job(job).modify.time_limit_s, 30u) << change;
  EXPECT_FALSE(JobUpdate::of({{"TimeLimit", "-UNLIMITED"}}, {}).ok());
}

TEST(JobUpdate, ARelativeTimeLimitLeavesAnUnlimitedJobUnlimited) {
  for (const uint32_t unlimited_s : {0u, UINT32_MAX}) {
    Job job;
    job.spec.time_limit_s = unlimited_s;
    for (const char* const change : {"TimeLimit=+10", "TimeLimit=-10"})
      EXPECT_EQ(update_of({change}).for_job(job).modify.time_limit_s, unlimited_s) << change;
  }
}

TEST(JobUpdate, AFileNameKeepsItsPatternsUnlessItHasABackslash) {
  const JobSpec named = update_of({"StdOut=top-5%reads.%j", "StdErr=%3b"}).for_job({}).modify;
  EXPECT_EQ(named.stdout_path.get(), "top-5%reads.%j");
  EXPECT_EQ(named.stderr_path.get(), "%3b");
  EXPECT_EQ(update_of({"StdOut=a\\%r"}).for_job({}).modify.stdout_path.get(), "a%%r");
}

TEST(JobUpdate, APriorityOfNoneHolds) {
  const JobUpdate update = update_of({"Priority=0"});
  EXPECT_TRUE(update.holds());
  EXPECT_EQ(update.for_job({}).modify_mask, 0u);
}

TEST(JobUpdate, DependenciesAreTakenBack) {
  const JobUpdate update = update_of({"Dependency="});
  EXPECT_TRUE(update.awaited().empty());
  EXPECT_EQ(update.for_job({}).modify_mask, bit_of(JobChange::dependencies));
  EXPECT_EQ(update_of({"Dependency=afterok:17"}).awaited().size(), 1u);
}

TEST(JobUpdate, WhatIsUnknownIsNamed) {
  const auto update = JobUpdate::of({{"Nonsense", "1"}}, {});
  EXPECT_TRUE(absl::IsUnimplemented(update.status()));
  EXPECT_EQ(update.status().message(), "Nonsense=1");
  EXPECT_FALSE(JobUpdate::of({{"NumCPUs", "many"}}, {}).ok());
}

TEST(JobUpdate, AllMemoryIsRefused) {
  EXPECT_TRUE(absl::IsInvalidArgument(JobUpdate::of({{"MinMemoryNode", "0"}}, {}).status()));
}

}  // namespace
}  // namespace xce::slurm
