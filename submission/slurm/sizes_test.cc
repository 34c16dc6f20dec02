#include "submission/slurm/sizes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "model/codes/coded_status.h"
#include "model/codes/host_choice.h"
#include "model/codes/oversized.h"
#include "model/codes/site.h"
#include "submission/layout/step_layout.h"
#include "submission/slurm/inherited_cpus.h"
#include "submission/slurm/limit_words.h"
#include "submission/slurm/submit.h"

namespace xce::slurm {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

absl::StatusOr<Submission> submitted(
    const std::vector<std::pair<std::string, std::string>>& options) {
  Given given;
  for (const auto& [option, text] : options) given.add(option, text);
  const Surroundings around = {"/work", "login"};
  Why why = Why::kNone;
  return submission_of(given, around, {"job.sh", "#!/bin/sh\n", {}, "job.sh"}, &why);
}

Job job_on_three_hosts() {
  Job job;
  job.allocs = {{"n1", 8}, {"n2", 8}, {"n3", 8}};
  return job;
}

TEST(Sizes, TasksPerNodeAndMinCpusAddNoCpus) {
  for (const char* option : {"ntasks-per-node", "mincpus"}) {
    const std::vector<std::pair<std::string, std::string>> options = {
        {"nodes", "2"}, {"ntasks", "6"}, {option, "8"}};
    EXPECT_EQ(submitted(options)->spec.options->min_cpus, 0U) << option;
  }
  EXPECT_FALSE(submitted({{"ntasks-per-node", "2"}, {"mincpus", "6"}}).ok());
}

TEST(Sizes, ATooLargeArrayNamesTheLimit) {
  EXPECT_TRUE(submitted({{"array", "1-100000"}}).ok());
  EXPECT_THAT(std::string(submitted({{"array", "0-100000"}}).status().message()),
              HasSubstr("more than 100000 tasks; split it"));
}

TEST(Sizes, GpusPerTaskAreInTheTresVariableAndNeedATaskCount) {
  const auto asked = submitted({{"ntasks", "2"}, {"gpus-per-task", "h100:1"}});
  const std::vector<std::string> env(asked->spec.body->env.begin(), asked->spec.body->env.end());
  EXPECT_THAT(env, Contains("SLURM_TRES_PER_TASK=gres/gpu:h100=1"));
  EXPECT_THAT(env, Not(Contains(HasSubstr("SLURM_GPUS_PER_TASK"))));
  EXPECT_FALSE(submitted({{"ntasks-per-node", "2"}, {"gpus-per-task", "1"}}).ok());
}

TEST(Sizes, TheHelpersOfMpirunAreNotLimitedToTheCpusOfOneTask) {
  const auto variables = [](const char* option) {
    const auto asked = submitted({{option, "2"}});
    return std::vector<std::string>(asked->spec.body->env.begin(), asked->spec.body->env.end());
  };
  for (const std::string name : {"OMPI_MCA_plm_slurm_args", "HYDRA_LAUNCHER_EXTRA_ARGS"}) {
    EXPECT_THAT(variables("cpus-per-task"), Contains(name + "=--external-launcher"));
    EXPECT_THAT(variables("ntasks"), Not(Contains(HasSubstr(name))));
  }
}

TEST(Sizes, AStepOnOneHostRunsOnlyThatHostsTasks) {
  layout::Request typed;
  typed.min_nodes = typed.max_nodes = 1;
  layout::Request all = typed;
  all.tasks = 3;
  all.tasks_per_node = 1;
  const layout::StepLayout placed = layout::lay_out_step(all, typed, job_on_three_hosts()).value();
  EXPECT_THAT(placed.step.tasks, ElementsAre(1));
  EXPECT_TRUE(placed.warnings.empty());
}

TEST(Sizes, StepsTakeTurnsAndInheritCpus) {
  layout::Request typed;
  typed.tasks = 2;
  layout::Request all = typed;
  all.last_step_host = "n2";
  inherit_cpus_per_task({"SLURM_CPUS_PER_TASK=4"}, typed, &all);
  const layout::StepLayout placed = layout::lay_out_step(all, typed, job_on_three_hosts()).value();
  EXPECT_THAT(placed.step.hosts, ElementsAre("n1", "n3"));
  EXPECT_EQ(placed.cpus, 4U);
}

TEST(Sizes, AStepWithARangeOfHostsTakesTheFreeCpus) {
  layout::Request typed;
  typed.tasks = 4;
  typed.exact = true;
  layout::Request all = typed;
  all.min_nodes = 2;
  all.max_nodes = 3;
  const auto step_beside = [&](std::vector<uint32_t> free_cpus) {
    all.free_cpus = std::move(free_cpus);
    return layout::lay_out_step(all, typed, job_on_three_hosts());
  };
  EXPECT_TRUE(step_beside({})->step.never_waits);
  EXPECT_THAT(step_beside({})->step.tasks, ElementsAre(2, 1, 1));
  EXPECT_THAT(step_beside({1, 0, 8})->step.hosts, ElementsAre("n1", "n3"));
  EXPECT_THAT(step_beside({1, 0, 8})->step.tasks, ElementsAre(1, 3));
  EXPECT_FALSE(step_beside({0, 0, 8}).ok());
  EXPECT_FALSE(step_beside({1, 1, 1}).ok());
  all.max_nodes = 2;
  EXPECT_FALSE(step_beside({})->step.never_waits);
}

TEST(Sizes, EachOfTheTotalGpusGetsTheSameNumberOfTasks) {
  const auto fills = [](const char* tasks) {
    const auto asked = submitted({{"nodes", "2"}, {"ntasks", tasks}, {"gpus", "2"}});
    return asked->spec.options->fill_hosts;
  };
  EXPECT_FALSE(fills("4"));
  EXPECT_TRUE(fills("5"));
}

TEST(Sizes, MinCpusMayExceedTheTasksOfAnExclusiveHost) {
  EXPECT_TRUE(submitted({{"ntasks-per-node", "2"}, {"mincpus", "6"}, {"exclusive", ""}}).ok());
}

TEST(Sizes, AStepHasNoMoreHostsThanItsJobHasTasksAndThenRecounts) {
  layout::Request typed;
  typed.min_nodes = typed.max_nodes = typed.tasks_per_node = 2;
  layout::Request all = typed;
  all.tasks = 1;
  const layout::StepLayout placed = layout::lay_out_step(all, typed, job_on_three_hosts()).value();
  EXPECT_THAT(placed.step.tasks, ElementsAre(2));
  EXPECT_THAT(placed.warnings, ElementsAre(HasSubstr("setting nnodes to 1")));
}

TEST(Sizes, OvercommitExceedsAHostsCpusOnlyWithATaskCount) {
  layout::Request all;
  all.overcommit = true;
  all.cpus_per_task = 9;
  EXPECT_FALSE(layout::lay_out_step(all, all, job_on_three_hosts()).ok());
  all.tasks = 1;
  EXPECT_TRUE(layout::lay_out_step(all, all, job_on_three_hosts()).ok());
}

TEST(Sizes, InheritedCpusPerGpuOverrideGresNone) {
  Job job;
  job.allocs = {{"n1", 8, 0, {{"gpu", 2}}}};
  layout::Request typed;
  typed.gpus_per_node.emplace();
  layout::Request all = typed;
  all.cpus_per_gpu = 4;
  EXPECT_EQ(layout::lay_out_step(all, typed, job)->cpus, 8U);
  all.gpus = std::vector<Gres>{{"gpu", 2}};
  EXPECT_FALSE(layout::lay_out_step(all, typed, job).ok());
}

TEST(Sizes, GpuBindingsGetTheSpellingThatTheWorkersRead) {
  const auto binding = [](const char* option, const char* text) {
    Given given;
    given.add(option, text);
    return gpu_binding_of(given).value_or("refused");
  };
  EXPECT_EQ(binding("gpu-bind", "Map:1,0"), "map_gpu:1,0");
  EXPECT_EQ(binding("gpu-bind", "mask:0x2,0x1"), "mask_gpu:0x2,0x1");
  EXPECT_EQ(binding("gpu-bind", "per_task:2"), "per_task:2");
  EXPECT_EQ(binding("tres-bind", "gres/nic:none+gres/gpu:map:1,0"), "map_gpu:1,0");
  EXPECT_EQ(binding("tres-bind", "gres/gpu:closest+gres/nic:closest"), "refused");
}

TEST(LimitWords, NameTheLimitAndWhoseItIs) {
  const auto status_of = [](const CodedText& refusal) {
    return coded_status(absl::StatusCode::kResourceExhausted, refusal);
  };
  const absl::Status oversized =
      status_of(code::kRequestOverQosSubmitLimit("few", "ann", "", 0, 3, 4));
  EXPECT_EQ(refusing_limit_word(oversized), "QOSMaxSubmitJobPerUserLimit");
  EXPECT_TRUE(is_final_refusal(oversized));
  const absl::Status full = status_of(code::kAccountSubmitLimit("lab", "", "", 3, 3));
  EXPECT_EQ(refusing_limit_word(full), "AssocGrpSubmitJobsLimit");
  EXPECT_FALSE(is_final_refusal(full));
  EXPECT_EQ(refusing_limit_word(status_of(code::kQosJobTimeLimit("few", "", "", 60, 120))),
            "QOSMaxWallDurationPerJobLimit");
  EXPECT_EQ(refusing_limit_word(status_of(code::kJobBelowMinimum("big", 6, "CPUs", 4))),
            "QOSMinCpuNotSatisfied");
  EXPECT_EQ(refusing_limit_word(status_of(code::kJobBelowMinimum("big", 1, "GPUs", 0))),
            "QOSMinGRES");
  EXPECT_EQ(refusing_limit_word(absl::ResourceExhaustedError("busy")), "");
}

}  // namespace
}  // namespace xce::slurm
