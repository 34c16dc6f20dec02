#include "cli/commands/jobs/submit_options.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace xce::cli {
namespace {

using Texts = std::vector<std::string>;

SubmitOptions parse(Texts words) {
  CLI::App app;
  SubmitOptions options;
  add_submit_options(&app, &options);
  std::reverse(words.begin(), words.end());
  app.parse(words);
  return options;
}

std::string refusal(const std::string& script) {
  const auto options = options_of_script("job.sh", script);
  return options.ok() ? "" : std::string(options.status().message());
}

TEST(SubmitOptions, ABadScheduleNamesTheFieldAndItsRange) {
  EXPECT_NE(refusal("#!/bin/sh\n#XCE --calendar '0 25 * * *'\n")
                .find("'25' is not a valid hour field; use *, or numbers from 0 to 23"),
            std::string::npos);
}

TEST(SubmitOptions, EveryOptionReachesTheSpec) {
  Submission holder;
  ASSERT_TRUE(holder
                  .set_options(parse(
                      {"-n",     "sim",         "-q",           "night",     "-c",        "4",
                       "-N",     "2",           "-m",           "2G",        "-t",        "1:00",
                       "--gres", "gpu:2",       "--gres",       "lic",       "--warn",    "USR1@10",
                       "-a",     "1-5%2",       "-p",           "-7",        "-i",        "in",
                       "-o",     "o-%j",        "-e",           "e-%j",      "-D",        "sub",
                       "--hold", "--requeue",   "--exclusive",  "--afterok", "7,8",       "--after",
                       "9[1]",   "--singleton", "--submit-key", "k",         "--comment", "c"}))
                  .ok());
  holder.set_what("#!/bin/sh\n", {"x"});
  holder.set_current_dir("/here");
  holder.set_umask_and_limits({"", {}, 0027, ""});
  const auto made = holder.spec();
  ASSERT_TRUE(made.ok());
  const JobSpec& spec = *made;
  EXPECT_EQ(spec.name, "sim");
  EXPECT_EQ(spec.umask, kUmaskGiven | 0027);
  EXPECT_EQ(spec.queue, "night");
  EXPECT_EQ(spec.cpus, 4u);
  EXPECT_EQ(spec.nodes, 2u);
  EXPECT_EQ(spec.memory_mb, 2048u);
  EXPECT_EQ(spec.time_limit_s, 60u);
  ASSERT_EQ(spec.gres.size(), 2u);
  EXPECT_EQ(spec.gres[1].name, "lic");
  EXPECT_EQ(spec.warn_signal, 10u);
  EXPECT_EQ(spec.warn_before_s, 10u);
  EXPECT_EQ(spec.array.size(), 5u);
  EXPECT_EQ(spec.array_limit, 2u);
  EXPECT_EQ(spec.priority, -7);
  EXPECT_EQ(spec.stdin_path.get(), "in");
  EXPECT_EQ(spec.stdout_path.get(), "o-%j");
  EXPECT_EQ(spec.stderr_path.get(), "e-%j");
  EXPECT_EQ(spec.work_dir, "/here/sub");
  EXPECT_TRUE(spec.hold && spec.requeue && spec.exclusive);
  ASSERT_EQ(spec.dependencies.size(), 1u);
  EXPECT_EQ(spec.dependencies[0].kind, DependencyKind::kSingleton);
  ASSERT_EQ(holder.dependency_refs().size(), 3u);  // found by the cluster before they count
  EXPECT_EQ(spec.submit_key, "k");
  EXPECT_EQ(spec.body->args.size(), 1u);
  EXPECT_EQ(spec.body->script.size(), 10u);
}

TEST(SubmitOptions, AJobNamesItsAccount) {
  Submission holder;
  ASSERT_TRUE(holder.set_options(parse({"--account", "physics"})).ok());
  EXPECT_EQ(holder.spec()->account.get(), "physics");
}

TEST(SubmitOptions, WhatFewJobsAskFor) {
  Submission holder;
  const absl::Status read = holder.set_options(parse({"--tasks",
                                                      "8",
                                                      "--tasks-per-node",
                                                      "4",
                                                      "-N",
                                                      "2-3",
                                                      "--memory-per-cpu",
                                                      "1G",
                                                      "--gpus-per-task",
                                                      "h100:2",
                                                      "--license",
                                                      "matlab:2",
                                                      "--license",
                                                      "ansys",
                                                      "--features",
                                                      "intel&ib",
                                                      "--hosts",
                                                      "n[1-2]",
                                                      "--not-hosts",
                                                      "n9",
                                                      "--spread",
                                                      "--warn",
                                                      "script:USR1@30",
                                                      "--begin",
                                                      "2h",
                                                      "--qos",
                                                      "high",
                                                      "--reservation",
                                                      "exam",
                                                      "--append",
                                                      "--aftercorr",
                                                      "7"}));
  ASSERT_TRUE(read.ok()) << read;
  const JobSpec spec = *holder.spec();
  const JobOptions& options = spec.options;
  EXPECT_EQ(options.tasks, 8u);
  EXPECT_EQ(options.tasks_per_host, 4u);
  EXPECT_EQ(spec.nodes, 2u);
  EXPECT_EQ(options.max_nodes, 3u);
  EXPECT_EQ(options.memory_per_cpu_mb, 1024u);
  EXPECT_EQ(options.task_gres, (std::vector<Gres>{{"gpu:h100", 2}}));
  EXPECT_EQ(options.licenses, (std::vector<Gres>{{"matlab", 2}, {"ansys", 1}}));
  EXPECT_EQ(options.features, "intel&ib");
  EXPECT_EQ(options.wanted_hosts, "n[1-2]");
  EXPECT_EQ(options.refused_hosts, "n9");
  EXPECT_EQ(options.warn_to, SignalTo::kScript);
  EXPECT_GT(options.begin_ms, 0);
  EXPECT_EQ(options.qos, "high");
  EXPECT_EQ(options.reservation, "exam");
  EXPECT_TRUE(options.spread && options.append);
  EXPECT_EQ(holder.dependency_refs()[0].kind, DependencyKind::kAfterCorr);
}

TEST(SubmitOptions, MemoryOfAHostOrOfAProcessor) {
  const auto script = options_of_script("job.sh", "#!/bin/sh\n#XCE --memory 2G\n");
  Submission holder;
  ASSERT_TRUE(holder.set_options(merge(parse({"--memory-per-cpu", "1G"}), *script)).ok());
  EXPECT_EQ(holder.spec()->memory_mb, 0u) << "the command line takes the other one back";
  EXPECT_FALSE(Submission().set_options(parse({"-m", "1G", "--memory-per-cpu", "1G"})).ok());
  Submission all;
  ASSERT_TRUE(all.set_options(parse({"--memory", "all"})).ok());
  EXPECT_TRUE(all.spec()->options->all_memory);
}

TEST(SubmitOptions, ACommandInAJobAsksForTasksAlone) {
  const SubmitOptions tasks = parse({"--tasks", "4", "--hosts", "n1"});
  EXPECT_FALSE(Submission().set_step(tasks, 7, {}).ok());
  EXPECT_TRUE(Submission().set_step(tasks, 7, {}, true).ok());
  EXPECT_FALSE(Submission().set_step(parse({"--queue", "q"}), 7, {}, true).ok());
}

TEST(SubmitOptions, DefaultsAreNotGiven) {
  Submission holder;
  ASSERT_TRUE(holder.set_options(parse({})).ok());
  holder.set_what("", {"/bin/ls"});
  holder.set_default_name("/bin/ls");
  const JobSpec spec = *holder.spec();
  EXPECT_EQ(spec.name, "ls");
  EXPECT_EQ(spec.queue, "");
  EXPECT_TRUE(spec.stdout_path.empty());
  EXPECT_EQ(spec.submit_key, "");
  EXPECT_EQ(spec.body->script, "");
  EXPECT_EQ(spec.time_limit_s, 0u);
}

TEST(SubmitOptions, TheCommandLineWins) {
  const auto directives = options_of_script(
      "job.sh", "#!/bin/sh\n#XCE --cpus 2 --name a --hold --env A=1\n#XCE -t 10s --gres gpu:1\n");
  ASSERT_TRUE(directives.ok()) << directives.status();
  const SubmitOptions merged =
      merge(parse({"--cpus", "3", "--no-hold", "--env", "A=2"}), *directives);
  EXPECT_EQ(merged.texts("--cpus"), Texts{"3"});
  EXPECT_EQ(merged.texts("--name"), Texts{"a"});
  EXPECT_EQ(merged.texts("--time"), Texts{"10s"});
  EXPECT_FALSE(merged.is_on("--hold"));
  EXPECT_TRUE(merged.has("--hold"));
  EXPECT_EQ(merged.texts("--env"), (Texts{"A=1", "A=2"}));
  EXPECT_EQ(merged.texts("--gres"), Texts{"gpu:1"});
}

TEST(SubmitOptions, ABadDirectiveNamesItsLine) {
  EXPECT_NE(refusal("#!/bin/sh\n#XCE --cpus two\n").find("job.sh:2: #XCE --cpus"),
            std::string::npos)
      << refusal("#!/bin/sh\n#XCE --cpus two\n");
  EXPECT_NE(refusal("#!/bin/sh\n\n#XCE --cpu 2\n")
                .find("job.sh:3: unknown #XCE option --cpu; did you mean --cpus?"),
            std::string::npos)
      << refusal("#!/bin/sh\n\n#XCE --cpu 2\n");
  EXPECT_NE(refusal("#!/bin/sh\n#XCE --time\n"), "");
  EXPECT_NE(refusal("#!/bin/sh\n#XCE --name my job\n").find("unknown #XCE option job"),
            std::string::npos);
}

TEST(SubmitOptions, Environment) {
  const Texts here = {"A=1", "B=2"};
  Submission holder;
  ASSERT_TRUE(holder.set_environment(parse({"--env", "B=3", "--env", "C=a b,c"}), here).ok());
  const JobSpec spec = *holder.spec();
  ASSERT_EQ(spec.body->env.size(), 4u);
  EXPECT_EQ(spec.body->env[0], "A=1");
  EXPECT_EQ(spec.body->env[1], "B=3");
  EXPECT_EQ(spec.body->env[2], "C=a b,c");
  EXPECT_EQ(spec.body->env[3], "XCE_GIVEN_VARIABLES=B,C");
  Submission none;
  ASSERT_TRUE(none.set_environment(parse({"--export-none"}), here).ok());
  EXPECT_EQ(none.spec()->body->env.size(), 0u);
  EXPECT_FALSE(none.set_environment(parse({"--env", "XCE_NOT_THERE"}), here).ok());
}

TEST(SubmitOptions, TooLargeARequestSaysWhatToDo) {
  Submission holder;
  holder.set_what("", {"/bin/echo", std::string(5 << 20, 'x')});
  const auto spec = holder.spec();
  ASSERT_FALSE(spec.ok());
  EXPECT_NE(std::string(spec.status().message()).find("--export-none"), std::string::npos);
}

TEST(SubmitOptions, AWarningMustComeWithinTheTimeLimit) {
  Submission holder;
  EXPECT_FALSE(holder.set_options(parse({"--time", "10s", "--warn", "USR1@30"})).ok());
}

}  // namespace
}  // namespace xce::cli
