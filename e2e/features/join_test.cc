// xce join --run and xce host notice, with a real scheduler. The provider only saves each
// credential, and the tests start the hosts.
#include <gmock/gmock.h>
#include <signal.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "e2e/framework/fixture.h"
#include "e2e/framework/run.h"

namespace xce::e2e {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;
using Words = std::vector<std::string>;

constexpr milliseconds kSoon{20000};

// An instance exists until a test deletes HOST.json, its credential.
constexpr char kProvider[] = R"(#!/usr/bin/env python3
import json, os, pathlib, sys
os.chdir(pathlib.Path(sys.argv[0]).parent)
answer = []
for instance in json.load(sys.stdin)["instances"]:
    saved = pathlib.Path(instance["host"] + ".json")
    if sys.argv[1] == "start":
        pathlib.Path(instance["key"]).write_text(instance["credential"])
        os.rename(instance["key"], saved)
    state = "stopping" if sys.argv[1] == "stop" else "running"
    answer.append({"key": instance["key"], "state": state if saved.exists() else "stopped"})
print(json.dumps({"instances": answer}))
)";

class Join : public ClusterTest {
 protected:
  void SetUp() override {
    ClusterTest::SetUp();
    become_subreaper();
    home_ = make_temp_dir("join");
    env_ = {"HOME=" + home_, "XDG_CONFIG_HOME=", "XCE_MASTERS="};
    std::ofstream(path("provider")) << kProvider;
    std::filesystem::permissions(path("provider"), std::filesystem::perms::owner_all);
    ASSERT_TRUE(
        up_.start(as_owner({"up", "--no-worker", "--listen", "127.0.0.2"}), path("up.log"), env_)
            .ok());
    ASSERT_TRUE(logs("up", "Ctrl-C stops"));
  }
  void TearDown() override {
    for (const auto& entry : std::filesystem::directory_iterator(home_))
      if (HasFailure() && entry.path().extension() == ".log")
        fprintf(stderr, "%s:\n%s\n", entry.path().c_str(), read_file(entry.path()).c_str());
    up_.terminate(kSoon);
    kill_descendants();
    remove_tree(home_);
    ClusterTest::TearDown();
  }

  std::string path(const std::string& name) const { return home_ + "/" + name; }
  bool logs(const std::string& name, const std::string& text) const {
    return wait_until([&] { return absl::StrContains(read_file(path(name + ".log")), text); },
                      kSoon);
  }
  // No host may authenticate root, so root becomes another user in a namespace.
  static Words as_owner(Words args) {
    args.insert(args.begin(), find_program("cli/xce"));
    if (geteuid() == 0)
      args.insert(args.begin(), {"/usr/bin/unshare", "--user", "--map-user=1", "--map-group=1"});
    return args;
  }
  Finished xce(const Words& args, const std::string& input = "") const {
    const Words argv = as_owner(args);
    return run(argv[0], {argv.begin() + 1, argv.end()}, env_, input, kSoon);
  }
  void add_pool(const std::string& hosts, const std::string& count) const {
    const Finished added = xce({"pool", "add", "p", "--provider", path("provider"), "--hosts",
                                hosts, "--cpus", "2", "--min", count, "--max", count});
    ASSERT_EQ(added.code, 0) << added.err;
  }
  std::string credential(const std::string& host) const {
    EXPECT_TRUE(wait_until([&] { return std::filesystem::exists(path(host + ".json")); }, kSoon));
    return read_file(path(host + ".json"));
  }
  // `dir` also names its log.
  void start(Process* process, const std::string& host, const std::string& dir) const {
    credential(host);
    remove_tree(path(dir.substr(0, 8) + ".log"));
    ASSERT_TRUE(process
                    ->start(as_owner({"join", path(host + ".json"), "--run", path(dir), "--",
                                      "--cpus", "2"}),
                            path(dir.substr(0, 8) + ".log"), env_)
                    .ok());
    ASSERT_TRUE(logs(dir.substr(0, 8), "xcecd ready on " + host));
  }
  // Starts a job that leaves a daemon behind, and returns that daemon's pid.
  pid_t start_job() const {
    EXPECT_EQ(xce({"submit", "--workdir", home_, "--", "/bin/sh", "-c",
                   "setsid env -i /bin/sleep 600 & echo $! done > pid.log; wait"})
                  .code,
              0);
    EXPECT_TRUE(logs("pid", "done"));
    return std::atoi(read_file(path("pid.log")).c_str());
  }

  std::string home_;
  Words env_;
  Process up_, first_, second_;
};

TEST_F(Join, CommandsWorkInsideTheJobsOfSeveralHosts) {
  add_pool("n[1-2]", "2");
  start(&first_, "n1", "one");
  start(&second_, "n2", std::string(120, 'l'));  // too long for the address of a socket
  EXPECT_EQ(std::filesystem::status(path("one")).permissions(), std::filesystem::perms::owner_all);
  // Without its home directory, a job cannot find the files of `xce up`.
  const std::string script =
      absl::StrCat("export HOME=/nonexistent; x=", find_program("cli/xce"),
                   "; $x checkpoint /saved && $x run --tasks 1 -- printenv XCE_HOST");
  for (const std::string host : {"n1", "n2"}) {
    const Finished job =
        xce({"run", "--workdir", home_, "--hosts", host, "--", "/bin/sh", "-c", script});
    EXPECT_EQ(job.code, 0) << job.err;
    EXPECT_THAT(job.out, HasSubstr(host));
  }
  EXPECT_THAT(xce({"job", "1"}).out, HasSubstr("/saved"));
}

TEST_F(Join, ACredentialWorksOnceAndSurvivesACrash) {
  add_pool("n1", "1");
  start(&first_, "n1", "one");
  const pid_t job = start_job();
  const Finished copy = xce({"join", "-", "--run", path("copy")}, credential("n1"));
  EXPECT_EQ(copy.code, 4);
  EXPECT_THAT(copy.err, HasSubstr("has already been used"));
  EXPECT_THAT(xce({"host", "notice", "--dir", path("copy")}).err, HasSubstr("already been used"));
  EXPECT_THAT(xce({"join", path("n1.json"), "--run", path("one")}).err, HasSubstr("is using"));

  first_.kill9();
  start(&first_, "n1", "one");
  EXPECT_EQ(kill(job, 0), 0);
  EXPECT_THAT(xce({"job", "1"}).out, HasSubstr("RUNNING"));
  EXPECT_EQ(first_.terminate(kSoon), 0);
  EXPECT_NE(kill(job, 0), 0) << "a job from before the crash ends too";
}

TEST_F(Join, EndsWithItsInstanceAndTheNextOneReusesTheName) {
  add_pool("n1", "1");
  start(&first_, "n1", "one");
  EXPECT_EQ(xce({"run", "--workdir", home_, "--", "/bin/true"}).code, 0);
  const std::string old = credential("n1");
  ASSERT_EQ(xce({"pool", "stop", "n1"}).code, 0);
  EXPECT_EQ(first_.wait(kSoon), 0);
  EXPECT_THAT(read_file(path("one.log")), HasSubstr("pool p is stopping it"));

  std::filesystem::remove(path("n1.json"));
  start(&second_, "n1", "one");
  EXPECT_EQ(xce({"run", "--workdir", home_, "--", "/bin/sh", "-c", "exit 7"}).code, 7);
  const Finished late = xce({"join", "-", "--run", path("late")}, old);
  EXPECT_EQ(late.code, 0);
  EXPECT_THAT(late.err, HasSubstr("an instance that has been stopped"));
}

TEST_F(Join, ANoticeComesFromTheHostOrAnAdministrator) {
  add_pool("n1", "1");
  start(&first_, "n1", "one");
  const pid_t job = start_job();
  const Finished own = xce({"host", "notice", "--dir", path("one"), "--reason", "spot"});
  EXPECT_EQ(own.code, 0) << own.err;
  EXPECT_THAT(xce({"host", "n1"}).out, HasSubstr("about to go away: spot"));
  ASSERT_EQ(xce({"undrain", "n1"}).code, 0);
  EXPECT_THAT(xce({"host", "n1"}).out, Not(HasSubstr("about to go away")));
  EXPECT_EQ(xce({"host", "notice", "n1", "--reason", "repair"}).code, 0);
  EXPECT_THAT(xce({"host", "n1"}).out, HasSubstr("about to go away: repair"));
  EXPECT_EQ(xce({"host", "notice", "n9"}).code, 3);
  EXPECT_EQ(first_.terminate(kSoon), 0);
  EXPECT_NE(kill(job, 0), 0);
}

TEST_F(Join, DownWarnsOfHostsThatKeepRunning) {
  add_pool("n[1-2]", "2");
  credential("n2");
  Words argv = {find_program("cli/xce"), "down"};
  if (geteuid() == 0)  // it finds `xce up` only in the same user namespace
    argv.insert(argv.begin(), {"/usr/bin/nsenter", "--user", "--preserve-credentials",
                               absl::StrCat("--target=", up_.pid())});
  const Finished down = run(argv[0], {argv.begin() + 1, argv.end()}, env_, "", kSoon);
  EXPECT_EQ(down.code, 0);
  EXPECT_THAT(down.err, HasSubstr("hosts of pools keep running (2)"));
}

TEST_F(Join, RefusesWhatItCannotUse) {
  add_pool("n1", "1");
  const auto error_of = [&](const Words& more, const std::string& input) {
    Words args = {"join", "-", "--run"};
    args.insert(args.end(), more.begin(), more.end());
    return xce(args, input).err;
  };
  EXPECT_THAT(error_of({path("one")}, "{}"), HasSubstr("not the credential"));
  EXPECT_THAT(error_of({path(".xce")}, credential("n1")), HasSubstr("a directory of its own"));
  EXPECT_THAT(error_of({path("one"), "--", "--name=x"}, credential("n1")), HasSubstr("--name"));
  EXPECT_THAT(error_of({path("one"), "--", "--cpus", "x"}, credential("n1")),
              HasSubstr("refused its settings"));
  EXPECT_THAT(xce({"up", "--listen", "0.0.0.0"}).err, HasSubstr("other machines reach"));
  EXPECT_THAT(credential("n1"), HasSubstr("127.0.0.2:"));
}

}  // namespace
}  // namespace xce::e2e
