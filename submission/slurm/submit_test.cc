#include "submission/slurm/submit.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "model/types/mail_events.h"
#include "submission/slurm/words.h"

namespace xce::slurm {
namespace {

using Options = std::vector<std::pair<std::string, std::string>>;

class Submit : public testing::Test {
 protected:
  Submission ask(const Options& options) {
    Given given;
    for (const auto& [option, text] : options) given.add(option, text);
    auto asked = submission_of(given, around_, {"job.sh", "#!/bin/sh\n", {}, "job.sh"}, &why_);
    wrong_ = asked.ok() ? "" : std::string(asked.status().message());
    return asked.ok() ? *std::move(asked) : Submission();
  }
  // What is wrong with one option.
  std::string refusal(const std::string& option, const std::string& text) {
    ask({{option, text}});
    return wrong_;
  }

  Surroundings around_{"/home/ann/work", "login", {"A=1", "C=3"}, {"HOME=/home/ann"}, 027, 0};
  Why why_ = Why::kNone;
  std::string wrong_;
};

TEST_F(Submit, WithoutOptionsAJobHasOneProcessorHereAndIsCalledLikeItsScript) {
  const JobSpec job = ask({}).spec;
  EXPECT_EQ(job.name, "job.sh");
  EXPECT_EQ(job.work_dir, "/home/ann/work");
  EXPECT_EQ(job.cpus, 1u);
  EXPECT_EQ(job.nodes, 1u);
  EXPECT_EQ(job.options->tasks, 0u);
  EXPECT_EQ(job.options->command, "/home/ann/work/job.sh");
  EXPECT_TRUE(job.options->must_fit);
  EXPECT_FALSE(job.requeue) << "its queue decides";
  EXPECT_EQ(job.options->dead_dependency, DeadDependency::kWait);
}

TEST_F(Submit, MailTypesChooseTheEvents) {
  const auto options = [this](const char* types) {
    return ask({{"mail-user", "ann"}, {"mail-type", types}}).spec.options.get();
  };
  EXPECT_EQ(options("END").mail_events, 0u);
  EXPECT_EQ(options("begin").mail_events, kMailAtStart | kNoMailAtEnd);
  EXPECT_EQ(options("ALL").mail_events, kMailAtStart | kMailAtRequeue | kMailAtDeadDependency);
  EXPECT_FALSE(options("ALL").notify_failure_only);
  EXPECT_TRUE(options("BEGIN,FAIL").notify_failure_only);
  EXPECT_EQ(options("NONE").mail, "");
  EXPECT_EQ(options("END,TIME_LIMIT_90,ARRAY_TASKS").mail_events, kMailAt90Percent | kMailPerTask);
  EXPECT_EQ(options("ARRAY_TASKS").mail, "");
}

TEST_F(Submit, EmptyValuesOfATemplateAskForNothing) {
  const JobSpec job = ask({{"array", "1-3%2"}, {"array", ""}, {"chdir", ""}}).spec;
  EXPECT_EQ(wrong_, "");
  EXPECT_TRUE(job.array.empty());
  EXPECT_EQ(job.work_dir, "/home/ann/work");
}

TEST_F(Submit, ALimitThatEndsAtTheDeadlineLeavesAMinuteToStart) {
  EXPECT_EQ(ask({{"time", "60"}, {"deadline", "now+1hour"}}).spec.options->min_time_s, 59u * 60);
  EXPECT_EQ(ask({{"time", "30"}, {"deadline", "now+1hour"}}).spec.options->min_time_s, 0u);
}

TEST_F(Submit, TheSlashesOfANameSeparateDirectories) {
  JobSpec job = ask({{"job-name", "runs/5%"}, {"output", "%x.%%x"}}).spec;
  settle_script_files(&job);
  EXPECT_EQ(job.stdout_path.get(), "runs/5%%.%%x");
}

TEST_F(Submit, TheLastOfTwoValuesCounts) {
  EXPECT_EQ(ask({{"job-name", "script"}, {"job-name", "typed"}}).spec.name, "typed");
  const JobSpec job = ask({{"mem", "4G"}, {"mem-per-cpu", "50M"}}).spec;
  EXPECT_EQ(job.memory_mb, 0u);
  EXPECT_EQ(job.options->memory_per_cpu_mb, 50u);
}

TEST_F(Submit, TasksAndHostsFollowFromOneAnother) {
  const JobSpec both = ask({{"nodes", "2"}, {"ntasks-per-node", "3"}, {"cpus-per-task", "2"}}).spec;
  EXPECT_EQ(both.options->tasks, 6u);
  EXPECT_EQ(both.options->max_nodes, 2u);
  EXPECT_EQ(both.cpus, 2u);
  const JobSpec range = ask({{"nodes", "2-4"}}).spec;
  EXPECT_EQ(range.nodes, 2u);
  EXPECT_EQ(range.options->max_nodes, 4u);
  EXPECT_EQ(ask({{"nodes", "4"}, {"ntasks", "2"}}).spec.nodes, 2u) << "no host without a task";
  EXPECT_EQ(ask({{"nodelist", "n[1-3]"}}).spec.nodes, 3u);
  EXPECT_EQ(refusal("nodes", "4-2"), "Invalid --nodes specification: 4-2");
}

TEST_F(Submit, GpusOfTheWholeJobAreATotalUnlessHostsHaveEqualTasks) {
  using Total = std::vector<Gres>;
  EXPECT_EQ(ask({{"gpus", "2"}}).spec.options->total_gpus, (Total{{"gpu", 2}}));
  const Submission typed = ask({{"gpus", "h100:3"}, {"nodes", "2"}});
  EXPECT_EQ(typed.spec.options->total_gpus, (Total{{"gpu:h100", 3}}));
  EXPECT_TRUE(typed.spec.gres.empty());
  EXPECT_TRUE(typed.warnings.empty());
  EXPECT_EQ(ask({{"gpus", "4"}, {"ntasks", "8"}}).spec.options->total_gpus, (Total{{"gpu", 4}}));
  const Submission uneven = ask({{"gpus", "3"}, {"nodes", "2"}, {"ntasks-per-node", "1"}});
  ASSERT_EQ(uneven.spec.gres.size(), 1U);
  EXPECT_EQ(uneven.spec.gres[0], (Gres{"gpu", 2}));
  EXPECT_EQ(uneven.warnings,
            std::vector<std::string>{"--gpus=3 cannot be divided evenly among the nodes; "
                                     "allocating 2 GPUs on each of 2 nodes"});
}

TEST_F(Submit, ProcessorsAndMemoryMayGoByTheGpus) {
  const JobSpec job =
      ask({{"gpus-per-node", "2"}, {"cpus-per-gpu", "4"}, {"mem-per-gpu", "1G"}}).spec;
  EXPECT_EQ(job.options->min_cpus, 8u);
  EXPECT_EQ(job.memory_mb, 2048u);
  const JobSpec tasks = ask({{"ntasks", "2"}, {"gpus-per-task", "1"}, {"cpus-per-gpu", "4"}}).spec;
  EXPECT_EQ(tasks.cpus, 4u);
}

TEST_F(Submit, MemoryOfNothingIsAllOfIt) {
  EXPECT_TRUE(ask({{"mem", "0"}}).spec.options->all_memory);
  EXPECT_EQ(ask({{"mem", "4096K"}}).spec.memory_mb, 4u);
  EXPECT_EQ(ask({{"mem", "4GB"}}).spec.memory_mb, 4096u);
  EXPECT_EQ(refusal("mem", "lots"), "Invalid --mem specification: lots");
  EXPECT_EQ(why_, Why::kNone) << "the command finds that itself";
}

TEST_F(Submit, SomeMistakesAreLeftToTheController) {
  for (const auto& [option, text, why] : {std::tuple("dependency", "nonsense", Why::kBadDependency),
                                          {"array", "5-1", Why::kBadArray},
                                          {"array", "0-200000", Why::kBadArray},
                                          {"constraint", "[rack1*2]", Why::kBadFeature}}) {
    EXPECT_NE(refusal(option, text), "");
    EXPECT_EQ(why_, why) << option;
  }
}

TEST_F(Submit, ASignalGoesToTheScriptOrToTheSteps) {
  const JobSpec script = ask({{"signal", "B:USR2@30"}}).spec;
  EXPECT_EQ(script.warn_signal, 12);
  EXPECT_EQ(script.warn_before_s, 30u);
  EXPECT_EQ(script.options->warn_to, SignalTo::kScript);
  const JobSpec steps = ask({{"signal", "10"}, {"time", "1"}}).spec;
  EXPECT_EQ(steps.options->warn_to, SignalTo::kSteps);
  EXPECT_EQ(steps.warn_before_s, 30u) << "it would be due from the start";
  EXPECT_NE(refusal("signal", "X:USR1"), "");
}

TEST_F(Submit, AScriptHandsItsOptionsToSrunAndNotToOtherJobs) {
  around_.environment.emplace_back("SLURM_TRES_PER_TASK=cpu=8");
  const JobSpec job = ask({{"open-mode", "Truncate"}, {"tres-bind", "gres/gpu:map:1,0"}}).spec;
  const std::vector<std::string>& env = job.body->env;
  EXPECT_TRUE(job.options->always_truncate);
  EXPECT_EQ(std::count(env.begin(), env.end(), "SLURM_OPEN_MODE=t"), 1);
  EXPECT_EQ(std::count(env.begin(), env.end(), "SLURM_TRES_BIND=gres/gpu:map:1,0"), 1);
  EXPECT_EQ(std::count(env.begin(), env.end(), "SLURM_TRES_PER_TASK=cpu=8"), 0);
}

TEST_F(Submit, TimeLimitsAreWholeMinutes) {
  EXPECT_EQ(*parse_limit("90"), 5400u);
  EXPECT_EQ(*parse_limit("90:30"), 5460u);
  EXPECT_EQ(*parse_limit("0:7200"), 7200u);
  EXPECT_EQ(*parse_limit("1:2:3"), 3780u);
  EXPECT_EQ(*parse_limit("0-2"), 7200u);
  EXPECT_EQ(*parse_limit("UNLIMITED"), kUnlimitedS);
  EXPECT_FALSE(parse_limit("never").ok());
}

TEST_F(Submit, DependenciesAreLists) {
  bool any = true;
  auto all = *parse_dependencies("afterok:17:18_3,after:19+5", &any);
  EXPECT_FALSE(any);
  ASSERT_EQ(all.size(), 3u);
  EXPECT_EQ(all[1].kind, DependencyKind::kAfterOk);
  EXPECT_EQ(all[1].job.indices, (std::vector<uint32_t>{3}));
  EXPECT_EQ(all[2].delay_s, 300u);
  for (const char* text : {"afterok:17+1", "afterany:17+30", "afternotok:17+1", "17+1"})
    EXPECT_EQ((*parse_dependencies(text, &any))[0].delay_s, 0u) << text;
  EXPECT_EQ(parse_dependencies("afterany:17?afterok:18", &any)->size(), 2u);
  EXPECT_TRUE(any);
  EXPECT_EQ((*parse_dependencies("afterok:17,18", &any))[1].kind, DependencyKind::kAfterOk);
  EXPECT_EQ((*parse_dependencies("singleton", &any))[0].kind, DependencyKind::kSingleton);
  for (const char* text : {"", "nonsense", "afterok", "afterok:", "afterok:x", "17,", "17?18,19",
                           "afterok:afterok:17", "expand:17"})
    EXPECT_FALSE(parse_dependencies(text, &any).ok()) << text;
}

TEST_F(Submit, TheEnvironmentIsWhatExportSays) {
  const auto has = [this](const std::string& choice, const std::string& entry) {
    const std::vector<std::string> all = ask({{"export", choice}}).spec.body->env;
    return std::count(all.begin(), all.end(), entry) == 1;
  };
  EXPECT_TRUE(has("ALL", "A=1"));
  EXPECT_TRUE(has("ALL,A=2", "A=2"));
  EXPECT_TRUE(has("A,B='x,y'", "A=1"));
  EXPECT_TRUE(has("A,B='x,y'", "B=x,y"));
  EXPECT_FALSE(has("A,B=2", "C=3"));
  EXPECT_FALSE(has("NONE", "A=1"));
  EXPECT_TRUE(has("NONE", "HOME=/home/ann"));
  around_.environment = {"SLURM_JOB_ID=17", "SLURM_NTASKS=4", "SLURM_CPU_BIND=none"};
  EXPECT_FALSE(has("ALL", "SLURM_JOB_ID=17")) << "of the job that submits";
  EXPECT_FALSE(has("ALL", "SLURM_NTASKS=4"));
  EXPECT_TRUE(has("NONE", "SLURM_CPU_BIND=none"));
}

TEST_F(Submit, AJobFindsTheSizesThatWereAskedFor) {
  const JobSpec job = ask({{"ntasks", "5"}, {"mem-per-cpu", "10"}, {"export", "NONE"}}).spec;
  const auto& env = job.body->env.list();
  for (const char* entry : {"SLURM_NTASKS=5", "SLURM_NPROCS=5", "SLURM_MEM_PER_CPU=10",
                            "SLURM_SUBMIT_DIR=/home/ann/work", "SLURM_SUBMIT_HOST=login"})
    EXPECT_EQ(std::count(env.begin(), env.end(), entry), 1) << entry;
  for (const std::string& entry : env) EXPECT_NE(entry.rfind("SLURM_CPUS_PER_TASK", 0), 0u);
  const JobSpec tasks = ask({{"array", "2-6:2"}}).spec;
  const auto& array = tasks.body->env.list();
  for (const char* entry : {"SLURM_ARRAY_TASK_COUNT=3", "SLURM_ARRAY_TASK_MIN=2",
                            "SLURM_ARRAY_TASK_MAX=6", "SLURM_ARRAY_TASK_STEP=2"})
    EXPECT_EQ(std::count(array.begin(), array.end(), entry), 1) << entry;
}

TEST_F(Submit, PartialExportStartsFromALogin) {
  around_.login.emplace_back("PATH=/opt/xce:/bin");
  const JobSpec job = ask({{"export", "NONE"}}).spec;
  EXPECT_TRUE(job.options->login_environment);
  const auto& env = job.body->env.list();
  EXPECT_EQ(std::count(env.begin(), env.end(), "XCE_COMMANDS_DIR=/opt/xce"), 1);
  EXPECT_EQ(std::count(env.begin(), env.end(), "PATH=/opt/xce:/bin"), 0);
  EXPECT_TRUE(ask({{"get-user-env", ""}}).spec.options->login_environment);
  EXPECT_FALSE(ask({{"export", "NIL"}}).spec.options->login_environment);
  EXPECT_FALSE(ask({{"export", "ALL,A=1"}}).spec.options->login_environment);
}

TEST_F(Submit, PropagatesTheChosenLimits) {
  around_.limits = "CORE=0,STACK=unlimited";
  EXPECT_EQ(ask({}).spec.options->resource_limits, "CORE=0,STACK=unlimited");
  EXPECT_EQ(ask({{"propagate", "STACK"}}).spec.options->resource_limits, "STACK=unlimited");
  EXPECT_EQ(ask({{"propagate", "NONE"}}).spec.options->resource_limits, "");
  EXPECT_EQ(refusal("propagate", "FOO"), "--propagate=FOO is not valid.");
}

TEST_F(Submit, AcceptsWhatSlurmOverlooks) {
  for (const char* text : {"[1-3]", "1,,2,3,", "1-3%0", "1-2,2-3%"})
    EXPECT_EQ(ask({{"array", text}}).spec.array.get(), (std::vector<uint32_t>{1, 2, 3})) << text;
  EXPECT_EQ(ask({{"time", "1-"}}).spec.time_limit_s, 86400u);
  EXPECT_EQ(ask({{"time", "0:0:0"}}).spec.time_limit_s, kUnlimitedS);
  EXPECT_EQ(refusal("dependency", ""), "");
}

TEST_F(Submit, NoMultithreadTakesWholeCores) {
  around_.hosts.emplace_back().attrs.threads = 2;
  const JobSpec job =
      ask({{"hint", "nomultithread"}, {"cpus-per-task", "3"}, {"mem-per-cpu", "100"}}).spec;
  EXPECT_EQ(job.cpus, 6u);
  EXPECT_EQ(job.options->memory_per_cpu_mb, 50u);
}

TEST_F(Submit, FileNamesKeepTheSignsThatHostsKnow) {
  EXPECT_EQ(script_pattern("%x-%4j-%A_%a.%N"), "%x-%4j-%A_%a.%N");
  EXPECT_EQ(script_pattern("plain\\%j"), "plain%%j");
  EXPECT_EQ(script_pattern("%a-%%a", false), "4294967294-%%a");
}

}  // namespace
}  // namespace xce::slurm
