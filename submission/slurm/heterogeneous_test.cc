#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "submission/slurm/part_options.h"
#include "submission/slurm/script_options.h"
#include "submission/slurm/submit.h"

namespace xce::slurm {
namespace {

class HeterogeneousScript : public testing::Test {
 protected:
  HeterogeneousScript() {
    for (const uint32_t cpus : {4U, 4U, 4U}) {
      Host& host = around.hosts.emplace_back();
      host.attrs.name = "n" + std::to_string(around.hosts.size());
      host.attrs.cpus = cpus;
      host.attrs.memory_mb = 10'000;
    }
  }

  // Each text is the #SBATCH line of one part.
  absl::StatusOr<Submission> submit(const std::vector<std::string>& lines,
                                    const Given& typed = {}) {
    std::string script = "#!/bin/sh\n";
    for (const std::string& line : lines)
      script += (&line == &lines.front() ? "#SBATCH " : "#SBATCH hetjob\n#SBATCH ") + line + "\n";
    std::vector<std::string> warnings;
    auto given = read_script_options(sbatch_options(), "job.sh", script, false, &warnings);
    if (!given.ok()) return given.status();
    given->add(typed);
    Why why = Why::kNone;
    return submission_of(*given, around, {"job.sh", script, {}, "job.sh"}, &why);
  }
  std::vector<JobPart> parts(const std::vector<std::string>& lines, const Given& typed = {}) {
    const auto asked = submit(lines, typed);
    EXPECT_TRUE(asked.ok()) << asked.status();
    return asked.ok() ? asked->spec.options->parts : std::vector<JobPart>(lines.size());
  }
  std::string refusal(const std::vector<std::string>& lines) {
    return std::string(submit(lines).status().message());
  }

  Surroundings around{"/home/ann", "login"};
};

TEST_F(HeterogeneousScript, IsOneJobWithAPartForEachSection) {
  const auto asked = submit({"-J a -c2 --mem=100", "-J b -N2 -n3 --gres=gpu:1"});
  ASSERT_TRUE(asked.ok()) << asked.status();
  const JobSpec& spec = asked->spec;
  EXPECT_TRUE(spec.options->heterogeneous);
  EXPECT_EQ(spec.name, "a");
  EXPECT_EQ(spec.nodes, 3U);
  ASSERT_EQ(spec.options->parts.size(), 2U);
  const JobPart& second = spec.options->parts[1];
  EXPECT_EQ(second.name, "b");
  EXPECT_EQ(second.tasks, 3U);
  EXPECT_EQ(second.cpus, 1U) << "sizes are not inherited";
  EXPECT_EQ(second.memory_mb, 100U) << "memory is";
  const std::vector<std::string> env = spec.body->env;
  EXPECT_THAT(env, testing::IsSupersetOf(
                       {"SLURM_CPUS_PER_TASK_HET_GROUP_0=2", "SLURM_NTASKS_HET_GROUP_1=3"}));
}

TEST_F(HeterogeneousScript, APartGetsTheFewestHostsThatHoldItsTasks) {
  const std::vector<JobPart> got = parts(
      {"-n4", "-n5", "-n3 -c3", "-N2-3", "-n6 --ntasks-per-node=2", "-n2 --mem-per-cpu=6000"});
  std::vector<uint32_t> hosts;
  hosts.reserve(got.size());
  for (const JobPart& part : got) hosts.push_back(part.nodes);
  EXPECT_THAT(hosts, testing::ElementsAre(1, 2, 3, 2, 3, 2));
}

TEST_F(HeterogeneousScript, TheLastTypedPartAppliesToAllFurtherOnes) {
  Given typed;
  typed.add("cpus-per-task", "2");
  typed.add(kNextPart);
  typed.add("cpus-per-task", "3");
  const std::vector<JobPart> got = parts({"-n1", "-n1", "-n1 -c4"}, typed);
  EXPECT_THAT((std::vector{got[0].cpus, got[1].cpus, got[2].cpus}), testing::ElementsAre(2, 3, 3));
}

TEST_F(HeterogeneousScript, PartsHaveQueuesOnlyIfTheyDiffer) {
  EXPECT_EQ(parts({"-p a", "-p a"})[1].queue, "");
  EXPECT_EQ(parts({"-p a", "-p b"})[1].queue, "b");
  const auto with_default = submit({"-p a", "-n1"});
  ASSERT_TRUE(with_default.ok());
  EXPECT_TRUE(with_default->queues.empty());
  EXPECT_EQ(with_default->spec.options->parts[0].queue, "a");
  EXPECT_THAT(refusal({"-p a,b", "-p a"}), testing::HasSubstr("list of partitions"));
}

TEST_F(HeterogeneousScript, AnyPartCanGiveAnOptionOfTheWholeJob) {
  EXPECT_EQ(submit({"-n1", "-A lab"})->spec.account, "lab");
  EXPECT_THAT(refusal({"-A lab", "-A other"}), testing::HasSubstr("--account applies to all"));
  const auto timed = submit({"-t 5", "-t 9"});
  ASSERT_TRUE(timed.ok());
  EXPECT_EQ(timed->spec.time_limit_s, 300U);
  EXPECT_THAT(timed->warnings, testing::Contains("--time applies to all parts; using 5"));
}

TEST_F(HeterogeneousScript, AContainerOfOnlySomePartsCausesAWarning) {
  constexpr char kImage[] = "--container-image=/a.sif";
  const auto warns = testing::Contains("--container-image applies to all parts");
  EXPECT_THAT(submit({"-n1", kImage})->warnings, warns);
  EXPECT_THAT(submit({kImage, "-n1"})->warnings, warns);
  EXPECT_THAT(submit({kImage, kImage})->warnings, testing::Not(warns));
}

TEST_F(HeterogeneousScript, WhatCannotBeHonouredIsRefused) {
  for (const char* const line :
       {"-a 0-1", "--no-kill", "--spread-job", "--contiguous", "-N2 -w n1"})
    EXPECT_NE(refusal({"-n1", line}), "") << line;
  EXPECT_EQ(refusal(std::vector<std::string>(128, "-n1")), "");
  EXPECT_THAT(refusal(std::vector<std::string>(129, "-n1")), testing::HasSubstr("128"));
}

TEST(HetGroups, AreNumbersAndRangesBelowTheLimit) {
  EXPECT_THAT(*parse_het_groups("3,0-1,1"), testing::ElementsAre(0, 1, 3));
  for (const char* const text : {"", "a", "2-1", "-1", "128", "0-4294967295"})
    EXPECT_FALSE(parse_het_groups(text).ok()) << text;
}

TEST_F(HeterogeneousScript, OnlyAFewVariablesAreReadForEachPart) {
  for (int i = 0; i < 5000; ++i) around.environment.push_back("V" + std::to_string(i) + "=1");
  const auto job = submit({"-n1", "-n1"});
  ASSERT_TRUE(job.ok()) << job.status();
  const std::vector<std::string> env = job->spec.body->env.list();
  EXPECT_THAT(env, testing::Contains("V4999=1"));
  for (std::string& entry : around.environment) entry.insert(0, "SLURM_GPU_");
  EXPECT_THAT(refusal({"-n1", "-n1"}), testing::HasSubstr("at most 4096 variables"));
}

}  // namespace
}  // namespace xce::slurm
