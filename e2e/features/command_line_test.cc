// What a person at a prompt sees: the real xce and xce_test against a whole cluster, with their
// exit codes.

#include <gmock/gmock.h>
#include <sys/stat.h>

#include <fstream>
#include <thread>
#include <tuple>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "e2e/framework/fixture.h"
#include "common/base/version.h"
#include "e2e/framework/run.h"
#include "nlohmann/json.hpp"

namespace xce::e2e {
namespace {

class CommandLine : public ClusterTest {
 protected:
  void SetUp() override {
    ClusterTest::SetUp();
    ClusterOptions options;
    options.workers = 1;
    options.schedulers = 1;
    start(options);
  }
  Finished xce(std::vector<std::string> args, const std::string& input = "") {
    return run("cli/xce", args, {"XCE_MASTERS=" + cluster_->masters(), "NO_COLOR=1"}, input);
  }
  Finished on_terminal(const std::string& command, const std::string& keys = "") {
    return run(
        "/usr/bin/script",
        {"-qec", absl::StrCat("stty cols 80 rows 24; ", find_program("cli/xce"), " ", command),
         "/dev/null"},
        {"XCE_MASTERS=" + cluster_->masters(), "NO_COLOR=1"}, keys);
  }
  // Until the worker has joined and the cluster has the version of this release.
  bool becomes_ready() {
    return wait_until(
        [&] {
          return absl::StrContains(xce({"hosts"}).out, "host1") &&
                 absl::StrContains(xce({"cluster", "status"}).out,
                                   "Version    " + version_text(own_version()));
        },
        milliseconds(20000));
  }
  std::string write_script(const std::string& name, const std::string& text) {
    const std::string path = cluster_->dir() + "/work/" + name;
    std::ofstream(path, std::ios::binary) << text;
    return path;
  }
  std::string work() const { return cluster_->dir() + "/work"; }
};

TEST_F(CommandLine, SubmitWaitLogs) {
  const std::string script = write_script("hello.sh", "#!/bin/sh\necho hello $1\n");
  const Finished submitted = xce({"submit", "--workdir", work(), script, "world"});
  ASSERT_EQ(submitted.code, 0) << submitted.err;
  EXPECT_TRUE(absl::StrContains(submitted.out, "Submitted job 1")) << submitted.out;
  const Finished waited = xce({"wait", "1"});
  EXPECT_EQ(waited.code, 0) << waited.err;
  const Finished logs = xce({"logs", "1"});
  EXPECT_EQ(logs.code, 0) << logs.err;
  EXPECT_EQ(logs.out, "hello world\n");
  const Finished job = xce({"job", "1"});
  EXPECT_EQ(job.code, 0);
  EXPECT_TRUE(absl::StrContains(job.out, "COMPLETED")) << job.out;
  const Finished json = xce({"jobs", "--all", "--output", "json"});
  EXPECT_EQ(json.code, 0);
  EXPECT_TRUE(absl::StrContains(json.out, "\"state\"")) << json.out;
}

TEST_F(CommandLine, InputReachesRun) {
  ASSERT_TRUE(becomes_ready());
  const Finished sorted =
      xce({"run", "--workdir", work(), "--", "sh", "-c", "sort; exit 3"}, "b\na\n");
  EXPECT_EQ(sorted.out, "a\nb\n") << sorted.err;
  EXPECT_EQ(sorted.code, 3);
}

TEST_F(CommandLine, WhatRunsComesFirstAnArrayIsOneRowAndAllFitsTheTerminal) {
  xce({"submit", "-a", "0-499%2", "-n", "a-name-of-twenty-letters", "--workdir", work(), "--",
       "sleep", "200"});
  const std::string script = write_script("slurm.sh", "#!/bin/sh\n#SBATCH -c 2\ntrue\n");
  EXPECT_THAT(xce({"submit", "--hold", script}).err,
              testing::HasSubstr("do not read #SBATCH lines"));
  xce({"submit", "--hold", "--", "true"});
  ASSERT_TRUE(
      wait_until([&] { return absl::StrContains(xce({"jobs"}).out, "2 running, 498 pending"); },
                 milliseconds(20000)));
  EXPECT_THAT(
      on_terminal("jobs").out,
      testing::MatchesRegex(
          "ID [^\n]{1,78}\n1\\[\\] [^\n]{1,56}2 running, 498 pending\r\n502 [^\n]{1,77}\n"));
  const Finished top = on_terminal("top", "q");
  EXPECT_EQ(top.code, 0);
  EXPECT_THAT(top.out,
              testing::AllOf(testing::HasSubstr("] 2 of 4"), testing::HasSubstr("498 pending"),
                             testing::EndsWith("\x1b[?1049l")));
  const auto last_screen = [&](const std::string& keys) {
    const std::string out = on_terminal("top", keys).out;
    return out.substr(std::min(out.rfind("\x1b[H"), out.size()));
  };
  EXPECT_THAT(last_screen("rq"), testing::AllOf(testing::HasSubstr("RUNNING"),
                                                testing::Not(testing::HasSubstr("HELD"))));
  EXPECT_THAT(last_screen("rrq"), testing::HasSubstr("HELD"));

  EXPECT_EQ(xce({"kill"}).code, 2);
  EXPECT_EQ(xce({"kill", "--user", "", "--state", "pending"}).code, 2)
      << "a variable that is not set";
  EXPECT_EQ(xce({"kill", "--user", "another"}).out, "Killing 0 jobs\n");
  EXPECT_EQ(xce({"kill", "--mine", "--state", "pending"}).out, "Killing 498 jobs\n");
  EXPECT_THAT(xce({"jobs"}).out, testing::AllOf(testing::HasSubstr("2 running, 498 killed"),
                                                testing::HasSubstr("HELD")));
  EXPECT_EQ(xce({"logs", "1"}).out, "==> 1[0] <==\n==> 1[1] <==\n");
  cluster_->worker(0).kill9();
  EXPECT_TRUE(
      wait_until([&] { return absl::StrContains(xce({"jobs"}).out, "host1 (unreachable)"); },
                 milliseconds(30000)));
}

TEST_F(CommandLine, AWaitingArrayShowsTheReasonOfItsFirstTask) {
  xce({"submit", "--array", "1-4", "--cpus", "999", "--wait-for-hosts", "--", "true"});
  ASSERT_EQ(xce({"modify", "1[2-4]", "--cpus", "998"}).code, 0);
  ASSERT_TRUE(wait_until(
      [&] {
        const std::string tasks = xce({"jobs", "1"}).out;
        return absl::StrContains(tasks, "999 cpus") && absl::StrContains(tasks, "998 cpus");
      },
      milliseconds(20000)));
  EXPECT_THAT(xce({"jobs"}).out, testing::HasSubstr("4 pending (no host has 999 cpus"));
}

TEST_F(CommandLine, ListsShowWholeReasonsOnANarrowTerminal) {
  ASSERT_TRUE(becomes_ready());
  EXPECT_EQ(xce({"run", "--workdir", work(), "-m", "20M", "--", "python3", "-c",
                 "import time; x = b'x' * 200_000_000; time.sleep(60)"})
                .code,
            137);
  EXPECT_THAT(on_terminal("history").out, testing::HasSubstr("host1 (out of memory)"));
  xce({"submit", "-m", "900T", "--wait-for-hosts", "--", "true"});
  ASSERT_TRUE(wait_until([&] { return absl::StrContains(xce({"jobs"}).out, "the largest has"); },
                         milliseconds(20000)));
  // The reason ends with the host's memory, as `xce hosts` shows it.
  const std::string hosts = xce({"hosts"}).out;
  const size_t at = hosts.find("M/") + 2;
  EXPECT_THAT(on_terminal("jobs").out,
              testing::HasSubstr(" " + hosts.substr(at, hosts.find(' ', at) - at) + "))\r\n"));
}

TEST_F(CommandLine, AnImpossibleRequestIsRefusedUnlessItWaitsForHosts) {
  ASSERT_TRUE(becomes_ready());
  const std::pair<std::vector<std::string>, const char*> cases[] = {
      {{"-N", "2", "-c", "4", "-m", "1500M", "--gres", "gpu:1"}, "warning: no host has "},
      {{"-m", "900T"}, "warning: no host has enough memory, "},
      {{"--memory-per-cpu", "900T"}, "warning: no host has enough memory, "},
      {{"-c", "64"}, "warning: no host has 64 CPUs, "},
      {{"--gres", "fpga:1"}, "warning: no host has the resource fpga:1, "},
      {{"-N", "3"}, "warning: fewer than 3 hosts are suitable, "},
      {{"--tasks", "99"}, "warning: too few hosts are suitable for 99 tasks, "},
      {{"--features", "ib"}, "warning: no host matches the requested features"},
      {{"--hosts", "n7"}, "warning: there is no host 'n7', "}};
  for (auto [args, warning] : cases) {
    args.insert(args.begin(), "submit");
    args.insert(args.end(), {"--", "true"});
    const Finished refused = xce(args);
    EXPECT_EQ(refused.code, 1);
    EXPECT_THAT(refused.err, testing::HasSubstr("use --wait-for-hosts"));
    args.insert(args.begin() + 1, "--wait-for-hosts");
    EXPECT_THAT(xce(args).err, testing::HasSubstr(warning));
  }
  EXPECT_THAT(xce({"job", "1"}).out,
              testing::HasSubstr("4 cpus, 1500M memory and gpu:1 per host, on 2 hosts\n"));
}

TEST_F(CommandLine, MisspelledNamesGetASuggestion) {
  ASSERT_TRUE(becomes_ready());
  const std::tuple<std::vector<std::string>, int, const char*> cases[] = {
      {{"submit", "--queue", "defualt", "--", "true"}, 3, "'defualt' (did you mean 'default'?)"},
      {{"queue", "show", "defualt"}, 3, "(did you mean 'default'?)"},
      {{"jobs", "--queue", "defualt"}, 0, "(did you mean 'default'?)"},
      {{"kill", "--queue", "defualt"}, 0, "(did you mean 'default'?)"},
      {{"history", "--host", "hots1"}, 0, "(did you mean 'host1'?)"},
      {{"host", "hots1"}, 3, "(did you mean 'host1'?)"},
      {{"host", "elsewhere"}, 3, "there is no host 'elsewhere'; see"}};
  for (const auto& [args, code, text] : cases) {
    const Finished done = xce(args);
    EXPECT_EQ(done.code, code) << done.err;
    EXPECT_THAT(done.err, testing::HasSubstr(text));
  }
  EXPECT_EQ(xce({"jobs", "--queue", "default", "--host", "host1"}).err.find("there is no"),
            std::string::npos);
}

TEST_F(CommandLine, BareNumbersThatSlurmReadsDifferentlyAreRefused) {
  EXPECT_THAT(xce({"submit", "-n", "4", "--", "true"}).err, testing::HasSubstr("--tasks 4"));
  EXPECT_THAT(xce({"submit", "-t", "10", "--", "true"}).err, testing::HasSubstr("has no unit"));
  EXPECT_THAT(xce({"modify", "1", "--time", "30"}).err, testing::HasSubstr("has no unit"));
}

TEST_F(CommandLine, ExitCodesOfJobsAndOfFailures) {
  EXPECT_EQ(xce({"run", "--workdir", work(), "--", "/bin/sh", "-c", "echo out; exit 3"}).code, 3);
  EXPECT_EQ(xce({"run", "--workdir", work(), "--", "/bin/sh", "-c", "kill -9 $$"}).code, 137);
  EXPECT_EQ(xce({"wait", "--timeout", "20", "2"}).code, 137);
  EXPECT_EQ(xce({"job", "999"}).code, 3);
  EXPECT_EQ(xce({"wait", "999"}).code, 123) << "120 + 3, not found";
  EXPECT_EQ(xce({"jobs", "--no-such-flag"}).code, 2);
  EXPECT_EQ(xce({"no-such-command"}).code, 2);
  const Finished held = xce({"submit", "--hold", "--workdir", work(), "--", "/bin/true"});
  ASSERT_EQ(held.code, 0) << held.err;
  const Finished late = xce({"wait", "--timeout", "0.2", "3"});
  EXPECT_EQ(late.code, 127) << "120 + 7, wait timeout";
  EXPECT_TRUE(absl::StrContains(late.err, "xce release 3")) << "why it waits: " << late.err;
  EXPECT_EQ(xce({"kill", "3"}).code, 0);
  EXPECT_EQ(xce({"kill", "999"}).code, 3);
}

TEST_F(CommandLine, ACommandUnderAKeyIsDoneOnceAlsoAcrossAFailover) {
  const Finished held = xce({"submit", "--hold", "--workdir", work(), "--", "/bin/true"});
  ASSERT_EQ(held.code, 0) << held.err;
  const auto priority = [&] {
    const Finished job = xce({"job", "1", "--output", "json"});
    return nlohmann::json::parse(job.out, nullptr, false).value("priority", -1);
  };
  const std::vector<std::string> once = {"modify",   "1", "--priority", "5",
                                         "--op-key", "k", "--output",   "json"};
  const Finished first = xce(once);
  ASSERT_EQ(first.code, 0) << first.err;
  EXPECT_EQ(priority(), 5);
  EXPECT_EQ(xce({"modify", "1", "--priority", "9"}).code, 0);
  ASSERT_GE(kill_primary(), 0);
  const Finished again = xce(once);
  EXPECT_EQ(again.code, 0) << again.err;
  EXPECT_EQ(again.out, first.out) << "the first answer";
  EXPECT_EQ(priority(), 9) << "and it was not done a second time";
  const Finished other = xce({"modify", "1", "--priority", "7", "--op-key", "k"});
  EXPECT_NE(other.code, 0);
  EXPECT_TRUE(absl::StrContains(other.err, "another request")) << other.err;
  EXPECT_EQ(xce({"kill", "1", "--op-key", "k2"}).code, 0);
  EXPECT_EQ(xce({"kill", "1", "--op-key", "k2"}).code, 0);
}

TEST_F(CommandLine, WhoWaitsIsToldOfTheEndAcrossAFailover) {
  const Finished submitted =
      xce({"submit", "--workdir", work(), "--", "/bin/sh", "-c",
           "echo begun; while [ ! -e go ]; do sleep 0.02; done; echo over; exit 3"});
  ASSERT_EQ(submitted.code, 0) << submitted.err;
  const Finished array = xce({"submit", "--array", "0-2", "--workdir", work(), "--", "/bin/sh",
                              "-c", "while [ ! -e go ]; do sleep 0.02; done"});
  ASSERT_EQ(array.code, 0) << array.err;
  Finished waited, followed, several;
  std::thread waits([&] { waited = xce({"wait", "1"}); });
  std::thread follows([&] { followed = xce({"logs", "-f", "1"}); });
  std::thread waits_for_array([&] { several = xce({"wait", "1", "2"}); });
  const int old = cluster_->wait_primary(-1, milliseconds(10000));
  ASSERT_TRUE(wait_until([&] { return xce({"logs", "1"}).out == "begun\n"; }, milliseconds(10000)));
  cluster_->controller(old).kill9();
  EXPECT_GE(cluster_->wait_primary(old, milliseconds(10000)), 0);
  std::ofstream(work() + "/go") << "";
  waits.join();
  follows.join();
  waits_for_array.join();
  EXPECT_EQ(waited.code, 3) << waited.err;
  EXPECT_TRUE(absl::StrContains(waited.out, "Job 1 FAILED with exit code 3")) << waited.out;
  EXPECT_EQ(followed.code, 0) << followed.err;
  EXPECT_EQ(followed.out, "begun\nover\n");
  EXPECT_EQ(several.code, 3) << several.err;
  EXPECT_TRUE(absl::StrContains(several.out, "Job 2[2] COMPLETED")) << several.out;
}

TEST_F(CommandLine, WhoFollowsAJobOfALostHostLearnsOfItsEnd) {
  ASSERT_EQ(xce({"submit", "--workdir", work(), "--", "/bin/sh", "-c",
                 "echo begun; while [ ! -e go ]; do sleep 0.02; done"})
                .code,
            0);
  ASSERT_TRUE(wait_until([&] { return xce({"logs", "1"}).out == "begun\n"; }, milliseconds(10000)));
  Finished followed;
  std::thread follows([&] { followed = xce({"logs", "-f", "1"}); });
  cluster_->worker(0).kill9();
  EXPECT_TRUE(wait_until(
      [&] {
        return xce({"host", "remove", "host1", "--lost"}).code == 0;
      },
      milliseconds(30000)));
  follows.join();
  EXPECT_EQ(followed.code, 1) << "there may be more output than could be read";
  EXPECT_TRUE(absl::StrContains(followed.err, "worker of host host1")) << followed.err;
  std::ofstream(work() + "/go") << "";
}

TEST_F(CommandLine, TheWaitingTasksOfAnArrayAreOneRow) {
  using nlohmann::json;
  const Finished submitted =
      xce({"submit", "--array", "0-99999", "--workdir", work(), "--", "sleep", "600"});
  ASSERT_EQ(submitted.code, 0) << submitted.err;
  const auto rows = [&] { return json::parse(xce({"jobs", "--output", "json"}).out)["jobs"]; };
  ASSERT_TRUE(wait_until([&] { return rows().back()["state"] == "RUNNING"; }, milliseconds(20000)));
  size_t tasks = 0, waiting = 0;
  const json listed = rows();
  for (const json& row : listed) {
    tasks += row["tasks"].get<size_t>();
    waiting += row["state"] == "PENDING";
  }
  EXPECT_EQ(tasks, 100'000u);
  EXPECT_LE(waiting, 2u) << "a refused start may be a row of its own";
  const Finished table = xce({"jobs", "1"});
  EXPECT_TRUE(absl::StrContains(table.out, "-99999]")) << table.out;
  const Finished one = xce({"job", "1[77777]"});
  EXPECT_TRUE(absl::StrContains(one.out, "task 77777 of array 1 (job 77779)")) << one.out;
  EXPECT_EQ(xce({"kill", "1[77777]"}).code, 0);
  EXPECT_EQ(xce({"wait", "1[77777]"}).code, 143);
  EXPECT_TRUE(absl::StrContains(xce({"job", "1"}).out, "KILLED       1 (77777)"));
  Finished waited;
  std::thread waits([&] { waited = xce({"wait", "1"}); });
  EXPECT_EQ(xce({"kill", "1"}).code, 0);
  waits.join();
  EXPECT_EQ(waited.code, 143) << waited.err;
  EXPECT_TRUE(absl::StrContains(waited.out, "-99999] KILLED")) << waited.out.substr(0, 500);
}

TEST_F(CommandLine, BadScriptsAreRefusedWithAWayOut) {
  const std::string cases[] = {
      work() + "/missing.sh",
      write_script("empty.sh", ""),
      work(),
      write_script("binary", std::string("\x7f"
                                         "ELF\0\0\0\1",
                                         8)),
      write_script("plain", "echo no shebang\n"),
      write_script("large.sh", "#!/bin/sh\n" + std::string(2 * 1024 * 1024, '#'))};
  for (const std::string& path : cases) {
    const Finished refused = xce({"submit", path});
    EXPECT_NE(refused.code, 0) << path;
    EXPECT_TRUE(absl::StrContains(refused.err, "xce: ")) << path << ": " << refused.err;
  }
  EXPECT_EQ(xce({"jobs", "--all", "--output", "json"}).code, 0);
}

TEST_F(CommandLine, NoLeaderIsSaidAsSuch) {
  cluster_->controller(0).kill9();
  cluster_->controller(1).kill9();
  const Finished refused = xce({"--deadline", "1", "jobs"});
  EXPECT_EQ(refused.code, 5) << refused.err;
  EXPECT_TRUE(absl::StrContains(refused.err, "primary")) << refused.err;
  const Finished status = xce({"--deadline", "2", "cluster", "status"});
  // Each controller by its address and condition, as none serves.
  for (int node = 0; node < 3; ++node)
    EXPECT_TRUE(absl::StrContains(status.out, cluster_->address(node))) << status.out << status.err;
  EXPECT_TRUE(absl::StrContains(status.out, "waiting for an election")) << status.out;
}

TEST_F(CommandLine, ReplTakesCommandsFromStdin) {
  const Finished before = run("cli/xce_test", {}, {},
                              "set masters " + cluster_->masters() +
                                  "\nhello\njobsub one -- /bin/true\njoblist\nclusterconf\nhelp\n");
  EXPECT_EQ(before.code, 0) << before.out << before.err;
  const Finished bad = run("cli/xce_test", {}, {}, "set masters localhost:notaport\n");
  EXPECT_NE(bad.code, 0);
  EXPECT_TRUE(absl::StrContains(bad.out + bad.err, "localhost:notaport")) << bad.out << bad.err;
}

TEST_F(CommandLine, AReplGoesOnWhenItsPrimaryDies) {
  const std::string answers = cluster_->dir() + "/answers";
  FILE* const repl = popen((find_program("cli/xce_test") + " >" + answers).c_str(), "w");
  ASSERT_NE(repl, nullptr);
  const auto ask = [&](const std::string& line) {
    const size_t before = read_file(answers).size();
    fputs((line + "\n").c_str(), repl);
    fflush(repl);
    wait_until([&] { return read_file(answers).size() > before; }, milliseconds(30000));
    return read_file(answers).substr(before);
  };
  EXPECT_EQ(ask("set masters " + cluster_->masters()), "ok masters=3\n");
  EXPECT_EQ(ask("jobsub one -- /bin/true"), "ok job=1 count=1\n");
  const std::string first = ask("hello");
  ASSERT_GE(kill_primary(), 0);
  EXPECT_THAT(ask("joblist"), testing::StartsWith("ok jobs=1 1:"));
  const std::string second = ask("hello");
  EXPECT_THAT(second, testing::StartsWith("ok node="));
  EXPECT_NE(second.substr(0, 9), first.substr(0, 9)) << "another controller answers";
  EXPECT_EQ(pclose(repl), 0);
}

}  // namespace
}  // namespace xce::e2e
