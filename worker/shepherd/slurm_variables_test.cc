#include "worker/shepherd/slurm_variables.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>

namespace xce::worker {
namespace {

using ::testing::Contains;
using ::testing::IsSupersetOf;
using ::testing::Not;
using ::testing::StartsWith;

ShepherdSpec spec_on(const std::string& host) {
  ShepherdSpec spec;
  spec.host = host;
  spec.job.id = 17;
  spec.job.spec.name = "a b";
  spec.job.spec.user = "ann";
  spec.job.spec.uid = 1000;
  spec.job.spec.queue = "normal";
  spec.job.spec.cpus = 6;
  spec.job.allocs = {{"n1", 6, 0, {}, 3}, {"n2", 6, 0, {}, 3}};
  return spec;
}

std::vector<std::string> told(const ShepherdSpec& spec, std::vector<std::string> env = {}) {
  tell_slurm(spec, &env);
  return env;
}

TEST(SlurmVariables, OfAJobOnTwoHosts) {
  EXPECT_THAT(
      told(spec_on("n1")),
      IsSupersetOf({"SLURM_JOB_ID=17", "SLURM_JOBID=17", "SLURM_JOB_NAME=a b", "SLURM_JOB_USER=ann",
                    "SLURM_JOB_UID=1000", "SLURM_JOB_PARTITION=normal", "SLURM_JOB_QOS=normal",
                    "SLURM_JOB_NODELIST=n[1-2]", "SLURM_NODELIST=n[1-2]", "SLURM_JOB_NUM_NODES=2",
                    "SLURM_NNODES=2", "SLURM_TASKS_PER_NODE=3(x2)", "SLURM_JOB_CPUS_PER_NODE=6(x2)",
                    "SLURM_CPUS_ON_NODE=6", "SLURMD_NODENAME=n1", "SLURM_NODEID=0",
                    "SLURM_PROCID=0", "SLURM_LOCALID=0"}));
}

TEST(SlurmVariables, WhatIsNotSoIsNotTold) {
  const auto env = told(spec_on("n1"), {"SLURM_ARRAY_TASK_ID=7", "SLURM_JOB_GPUS=3",
                                        "SLURM_STEP_ID=0", "SLURM_NTASKS=6", "HOME=/a"});
  for (const char* name :
       {"SLURM_ARRAY_", "SLURM_JOB_GPUS", "SLURM_STEP", "SLURM_RESTART_COUNT", "SLURM_JOB_ACCOUNT"})
    EXPECT_THAT(env, Not(Contains(StartsWith(name))));
  EXPECT_THAT(env, IsSupersetOf({"SLURM_NTASKS=6", "HOME=/a"})) << "as it was submitted";
}

TEST(SlurmVariables, OfAnArraysTaskWithGpusThatStartsAgain) {
  ShepherdSpec spec = spec_on("n2");
  spec.job.array_id = 15;
  spec.job.array_index = 4;
  spec.job.starts = 1;
  spec.gpus = {0, 2};
  EXPECT_THAT(told(spec), IsSupersetOf({"SLURM_ARRAY_JOB_ID=15", "SLURM_ARRAY_TASK_ID=4",
                                        "SLURM_RESTART_COUNT=1", "SLURM_JOB_GPUS=0,2",
                                        "SLURM_GPUS_ON_NODE=2", "SLURM_NODEID=1"}));
}

TEST(SlurmVariables, AStepIsItsJobsAndKeepsWhatThatOneTold) {
  ShepherdSpec spec = spec_on("n2");
  spec.job.id = 18;
  Step step;
  step.job = 17;
  step.hosts = {"n1", "n2"};
  step.number = 2;
  spec.job.spec.step = std::make_shared<const Step>(step);
  const std::vector<std::string> of_job = {"SLURM_JOB_NAME=a b", "SLURM_TASKS_PER_NODE=3(x2)"};
  EXPECT_THAT(told(spec, of_job),
              IsSupersetOf({"SLURM_JOB_ID=17", "SLURM_STEP_ID=2", "SLURM_STEPID=2",
                            "SLURM_NODEID=1", "SLURM_JOB_NODELIST=n[1-2]", "SLURM_JOB_NAME=a b",
                            "SLURM_TASKS_PER_NODE=3(x2)"}));
}

TEST(SlurmVariables, AHeterogeneousJobDescribesItsFirstPartAndThenEach) {
  ShepherdSpec spec = spec_on("n1");
  spec.job.allocs.push_back({"n3", 2, 0, {}, 1});
  JobOptions options;
  options.heterogeneous = true;
  options.parts = {{1, 2, 0, {}, "", 3}, {2, 2, 0, {}, "", 4}};
  options.parts[1].queue = "gpu";
  spec.job.spec.options = options;
  EXPECT_THAT(told(spec),
              IsSupersetOf({"SLURM_JOB_ID=17", "SLURM_JOB_NODELIST=n1", "SLURM_HET_SIZE=2",
                            "SLURM_JOB_ID_HET_GROUP_1=18", "SLURM_JOB_NODELIST_HET_GROUP_1=n[2-3]",
                            "SLURM_TASKS_PER_NODE_HET_GROUP_1=3,1",
                            "SLURM_JOB_PARTITION_PACK_GROUP_1=gpu"}));
}

TEST(SlurmVariables, AStepInSomePartsSeesOnlyTheirHosts) {
  ShepherdSpec spec = spec_on("n2");
  spec.job.spec.step = std::make_shared<const Step>(Step{17, {"n1", "n2"}});
  const auto env = told(spec, {"XCE_SET_SLURM_JOB_NODELIST=n2"});
  EXPECT_THAT(env, Contains("SLURM_JOB_NODELIST=n2"));
  EXPECT_THAT(env, Not(Contains("SLURM_JOB_NODELIST=n[1-2]")));
  EXPECT_THAT(env, Not(Contains(StartsWith("XCE_SET_"))));
}

}  // namespace
}  // namespace xce::worker
