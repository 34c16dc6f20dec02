#include "slurm/submit/heterogeneous_steps.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "common/base/status_macros.h"
#include "slurm/submit/steps.h"
#include "submission/hetjob/step_parts.h"

namespace xce::slurm {
namespace {

Given srun_part(const std::string& program,
                const std::vector<std::pair<std::string, std::string>>& options = {}) {
  Given given;
  for (const auto& [option, text] : options) given.add(option, text);
  if (!program.empty()) given.words = {program};
  return given;
}

// One task on n3, and three on n1 and n2.
Job job_for_srun(bool heterogeneous) {
  Job job;
  job.id = 17;
  job.spec.nodes = 3;
  job.allocs = {{"n3", 1, 0, {}, 1}, {"n1", 2, 0, {}, 2}, {"n2", 1, 0, {}, 1}};
  JobOptions options;
  options.heterogeneous = true;
  options.parts = {{1, 1}, {2, 1, 0, {}, "", 3}};
  if (heterogeneous) job.spec.options = std::move(options);
  return job;
}

absl::StatusOr<cli::TaskRun> srun_in(const Job& job, const std::vector<Given>& typed) {
  std::vector<std::string> warnings;
  ASSIGN_OR_RETURN(std::vector<SrunPart> parts, parts_by_group(typed, &warnings));
  for (SrunPart& part : parts) {
    part.around = {"/work", "login"};
    ASSIGN_OR_RETURN(part.tasks, tasks_of(part.given, part.around));
  }
  cli::TaskRun run;
  RETURN_IF_ERROR(place_parts(job, parts, &run).status());
  return run;
}

// The program that the host's worker would start.
std::string program_on(const cli::TaskRun& run, const std::string& host) {
  std::vector<std::string> args, env = run.step.body->env;
  std::string work_dir;
  hetjob::unpack_step_part(hetjob::step_part_on(*run.step.step, host).value(), &args, &env,
                           &work_dir);
  return args.back();
}

TEST(HeterogeneousSteps, AStepRunsInOneGroupOfTheWholeJob) {
  const auto first = srun_in(job_for_srun(true), {srun_part("a")});
  ASSERT_TRUE(first.ok()) << first.status();
  EXPECT_THAT(first->places->hosts, testing::ElementsAre("n3"));
  const auto second =
      srun_in(job_for_srun(true), {srun_part("a", {{"het-group", "1"}, {"ntasks", "3"}})});
  ASSERT_TRUE(second.ok()) << second.status();
  EXPECT_THAT(second->places->hosts, testing::ElementsAre("n1", "n2"));
  EXPECT_EQ(second->step.step->job, 17U);
  EXPECT_TRUE(second->step.step->part_hosts.empty());
}

TEST(HeterogeneousSteps, SeveralProgramsAreOneStepInTheOrderOfTheGroups) {
  const auto run =
      srun_in(job_for_srun(true),
              {srun_part("b", {{"het-group", "1"}, {"ntasks", "3"}, {"output", "b.out"}}),
               srun_part("a", {{"het-group", "0"}, {"output", "a.out"}})});
  ASSERT_TRUE(run.ok()) << run.status();
  EXPECT_THAT(run->places->hosts, testing::ElementsAre("n3", "n1", "n2"));
  EXPECT_THAT(run->places->tasks, testing::ElementsAre(1, 2, 1));
  EXPECT_EQ(program_on(*run, "n3") + program_on(*run, "n2"), "ab");
  ASSERT_EQ(run->part_files.size(), 2U);
  EXPECT_EQ(run->part_files[1].out, "b.out");
  EXPECT_EQ(run->part_files[1].first_rank, 1U);
  EXPECT_EQ(run->part_files[1].job, 18U);
}

TEST(HeterogeneousSteps, InAnOrdinaryJobEachProgramGetsHostsOfItsOwn) {
  const auto run = srun_in(job_for_srun(false), {srun_part("a", {{"nodelist", "n2"}}),
                                                 srun_part("", {{"nodes", "1"}}), srun_part("b")});
  ASSERT_TRUE(run.ok()) << run.status();
  EXPECT_EQ(program_on(*run, "n2") + program_on(*run, "n3") + program_on(*run, "n1"), "abb");
  EXPECT_FALSE(srun_in(job_for_srun(false), std::vector<Given>(4, srun_part("a"))).ok());
}

TEST(HeterogeneousSteps, EachGroupMustExistAndBeUsedOnce) {
  const Given in_second = srun_part("a", {{"het-group", "1"}});
  EXPECT_FALSE(srun_in(job_for_srun(false), {in_second}).ok());
  EXPECT_FALSE(srun_in(job_for_srun(true), {in_second, srun_part("b")}).ok());
  EXPECT_FALSE(srun_in(job_for_srun(true), {srun_part("a", {{"het-group", "2"}})}).ok());
}

}  // namespace
}  // namespace xce::slurm
