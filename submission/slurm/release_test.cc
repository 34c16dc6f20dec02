#include "submission/slurm/release.h"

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
#include "submission/slurm/limit_words.h"
#include "submission/slurm/release_variables.h"
#include "submission/slurm/submit.h"

namespace xce::slurm {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

constexpr Release kOlder{22, 5}, kNewer{24, 11};

absl::StatusOr<Submission> submitted_as(
    Release release, const std::vector<std::pair<std::string, std::string>>& options) {
  Given given;
  for (const auto& [option, text] : options) given.add(option, text);
  Surroundings around = {"/work", "login"};
  around.release = release;
  Why why = Why::kNone;
  return submission_of(given, around, {"job.sh", "#!/bin/sh\n", {}, "job.sh"}, &why);
}

Job job_on_three_hosts() {
  Job job;
  job.allocs = {{"n1", 8}, {"n2", 8}, {"n3", 8}};
  return job;
}

TEST(Release, IsNamedByYearAndMonth) {
  EXPECT_EQ(version_text(Release()), "22.05.8");
  EXPECT_EQ(version_text(release_named("24.11").value()), "24.11.5");
  for (const char* name : {"", "24.1", "24.12", "24.11.5", "latest"})
    EXPECT_THAT(std::string(release_named(name).status().message()), HasSubstr("22.05, 23.02"));
}

TEST(Release, AnyVersionHasANearestOne) {
  EXPECT_EQ(nearest_release("23.11.4-1")->number(), 2311);
  EXPECT_EQ(nearest_release("20.11.9")->number(), 2205);
  EXPECT_EQ(nearest_release("31.05")->number(), 2605);
  EXPECT_FALSE(nearest_release(""));
  EXPECT_FALSE(nearest_release("error"));
}

TEST(ReleaseChanges, TasksPerNodeAndMinCpusAddNoCpusInLaterReleases) {
  for (const char* option : {"ntasks-per-node", "mincpus"}) {
    const std::vector<std::pair<std::string, std::string>> options = {
        {"nodes", "2"}, {"ntasks", "6"}, {option, "8"}};
    EXPECT_EQ(submitted_as(kOlder, options)->spec.options->min_cpus, 8U) << option;
    EXPECT_EQ(submitted_as(kNewer, options)->spec.options->min_cpus, 0U) << option;
  }
  EXPECT_FALSE(submitted_as(kNewer, {{"ntasks-per-node", "2"}, {"mincpus", "6"}}).ok());
}

TEST(ReleaseChanges, GpusPerTaskHaveAnotherVariableAndNeedATaskCount) {
  const auto asked = submitted_as(kNewer, {{"ntasks", "2"}, {"gpus-per-task", "h100:1"}});
  const std::vector<std::string> env(asked->spec.body->env.begin(), asked->spec.body->env.end());
  EXPECT_THAT(env, Contains("SLURM_TRES_PER_TASK=gres/gpu:h100=1"));
  EXPECT_THAT(env, Not(Contains(HasSubstr("SLURM_GPUS_PER_TASK"))));
  EXPECT_TRUE(submitted_as(kOlder, {{"ntasks-per-node", "2"}, {"gpus-per-task", "1"}}).ok());
  EXPECT_FALSE(submitted_as(kNewer, {{"ntasks-per-node", "2"}, {"gpus-per-task", "1"}}).ok());
}

TEST(ReleaseChanges, TheHelpersOfMpirunAreNotLimitedToTheCpusOfOneTask) {
  const auto variables = [](Release release, const char* option) {
    const auto asked = submitted_as(release, {{option, "2"}});
    return std::vector<std::string>(asked->spec.body->env.begin(), asked->spec.body->env.end());
  };
  for (const std::string name : {"OMPI_MCA_plm_slurm_args", "HYDRA_LAUNCHER_EXTRA_ARGS"}) {
    EXPECT_THAT(variables(kNewer, "cpus-per-task"), Contains(name + "=--external-launcher"));
    EXPECT_THAT(variables(kNewer, "ntasks"), Not(Contains(HasSubstr(name))));
    EXPECT_THAT(variables(kOlder, "cpus-per-task"), Not(Contains(HasSubstr(name))));
  }
}

TEST(ReleaseChanges, AStepOnOneHostRunsAllTasksOnlyIn2205AndThenWarns) {
  layout::Request typed;
  typed.min_nodes = typed.max_nodes = 1;
  layout::Request all = typed;
  all.tasks = 3;
  all.tasks_per_node = 1;
  const layout::StepLayout older = layout::lay_out_step(all, typed, job_on_three_hosts()).value();
  EXPECT_THAT(older.step.tasks, ElementsAre(3));
  EXPECT_THAT(older.warnings, ElementsAre(HasSubstr("can't honor --ntasks-per-node")));
  all.release = kNewer.number();
  const layout::StepLayout newer = layout::lay_out_step(all, typed, job_on_three_hosts()).value();
  EXPECT_THAT(newer.step.tasks, ElementsAre(1));
  EXPECT_TRUE(newer.warnings.empty());
}

TEST(ReleaseChanges, StepsTakeTurnsAndInheritCpus) {
  layout::Request typed;
  typed.tasks = 2;
  for (const Release release : {kOlder, kNewer}) {
    layout::Request all = typed;
    all.release = release.number();
    all.last_step_host = "n2";
    inherit_cpus_per_task({"SLURM_CPUS_PER_TASK=4"}, typed, &all);
    const layout::StepLayout placed =
        layout::lay_out_step(all, typed, job_on_three_hosts()).value();
    const bool is_newer = release.at_least(23, 11);
    EXPECT_THAT(placed.step.hosts, ElementsAre("n1", is_newer ? "n3" : "n2"));
    EXPECT_EQ(placed.cpus, is_newer ? 4U : 1U);
  }
}

TEST(ReleaseChanges, EachOfTheTotalGpusGetsTheSameNumberOfTasks) {
  const auto fills = [](Release release, const char* tasks) {
    const auto asked = submitted_as(release, {{"nodes", "2"}, {"ntasks", tasks}, {"gpus", "2"}});
    return asked->spec.options->fill_hosts;
  };
  EXPECT_TRUE(fills(kOlder, "4"));
  EXPECT_FALSE(fills(kNewer, "4"));
  EXPECT_TRUE(fills(kNewer, "5"));
}

TEST(ReleaseChanges, MinCpusMayExceedTheTasksOfAnExclusiveHost) {
  EXPECT_TRUE(
      submitted_as(kNewer, {{"ntasks-per-node", "2"}, {"mincpus", "6"}, {"exclusive", ""}}).ok());
}

TEST(ReleaseChanges, AStepHasNoMoreHostsThanItsJobHasTasksAndThenRecounts) {
  layout::Request typed;
  typed.min_nodes = typed.max_nodes = typed.tasks_per_node = 2;
  layout::Request all = typed;
  all.tasks = 1;
  EXPECT_THAT(layout::lay_out_step(all, typed, job_on_three_hosts())->step.tasks, ElementsAre(1));
  all.release = kNewer.number();
  const layout::StepLayout newer = layout::lay_out_step(all, typed, job_on_three_hosts()).value();
  EXPECT_THAT(newer.step.tasks, ElementsAre(2));
  EXPECT_THAT(newer.warnings, ElementsAre(HasSubstr("setting nnodes to 1")));
}

TEST(ReleaseChanges, OvercommitExceedsAHostsCpusOnlyWithATaskCount) {
  layout::Request all;
  all.overcommit = true;
  all.cpus_per_task = 9;
  EXPECT_TRUE(layout::lay_out_step(all, all, job_on_three_hosts()).ok());
  all.release = kNewer.number();
  EXPECT_FALSE(layout::lay_out_step(all, all, job_on_three_hosts()).ok());
  all.tasks = 1;
  EXPECT_TRUE(layout::lay_out_step(all, all, job_on_three_hosts()).ok());
}

TEST(ReleaseChanges, InheritedCpusPerGpuOverrideGresNone) {
  Job job;
  job.allocs = {{"n1", 8, 0, {{"gpu", 2}}}};
  layout::Request typed;
  typed.gpus_per_node.emplace();
  layout::Request all = typed;
  all.cpus_per_gpu = 4;
  EXPECT_THAT(layout::lay_out_step(all, typed, job)->step.gpus, ElementsAre(0));
  all.release = kNewer.number();
  EXPECT_EQ(layout::lay_out_step(all, typed, job)->cpus, 8U);
  all.gpus = std::vector<Gres>{{"gpu", 2}};
  EXPECT_FALSE(layout::lay_out_step(all, typed, job).ok());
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
