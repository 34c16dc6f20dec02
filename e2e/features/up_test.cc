// xce up: the first minutes of somebody new, and what may go wrong in them.
#include <gmock/gmock.h>
#include <signal.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "e2e/framework/fixture.h"
#include "e2e/framework/run.h"

namespace xce::e2e {
namespace {

using ::testing::HasSubstr;

constexpr milliseconds kSoon{20000};

class Up : public ClusterTest {
 protected:
  void SetUp() override {
    ClusterTest::SetUp();
    become_subreaper();  // of jobs whose worker has gone
    home_ = make_temp_dir("up");
    env_ = {"HOME=" + home_, "XDG_CONFIG_HOME=", "XCE_MASTERS="};
  }
  void TearDown() override {
    if (HasFailure()) fprintf(stderr, "%s\n", said().c_str());
    up_.terminate(kSoon);
    kill_descendants();
    remove_tree(home_);
    ClusterTest::TearDown();
  }
  void up() {
    remove_tree(home_ + "/log");
    ASSERT_TRUE(up_.start({find_program("cli/xce"), "up"}, home_ + "/log", env_).ok());
    ASSERT_TRUE(
        wait_until([&] { return absl::StrContains(said(), "Ctrl-C stops the cluster"); }, kSoon));
  }
  std::string said() const { return read_file(home_ + "/log"); }
  Finished xce(const std::vector<std::string>& args) { return run("cli/xce", args, env_); }
  // The controller's reaper ends only after the controller, for which `up` waits.
  static void expect_no_processes() {
    wait_until([] { return living_descendants().empty(); }, kSoon);
    EXPECT_THAT(living_descendants(), ::testing::IsEmpty());
  }
  // The process of `up` that runs this program, or 0.
  static pid_t process(const std::string& program) {
    for (const std::string& line : living_descendants())
      if (absl::StrContains(line, "/" + program + " ")) return std::atoi(line.c_str());
    return 0;
  }

  std::string home_;
  std::vector<std::string> env_;
  Process up_;
};

TEST_F(Up, RunsAJobAndGoesOnWhereItWas) {
  up();
  const Finished hello = xce({"run", "--workdir", home_, "--", "/bin/echo", "hello"});
  EXPECT_EQ(hello.code, 0) << hello.err;
  EXPECT_EQ(hello.out, "hello\n");
  up_.signal(SIGINT);
  EXPECT_EQ(up_.wait(kSoon), 0);
  expect_no_processes();
  up();
  const Finished job = xce({"job", "1"});
  EXPECT_THAT(job.out, HasSubstr("COMPLETED")) << job.err;
}

TEST_F(Up, AJobOutlivesCtrlCUnlessItIsPressedTwice) {
  up();
  const std::string wait = "while [ ! -e go ]; do sleep 0.05; done";
  ASSERT_EQ(xce({"submit", "--workdir", home_, "--", "/bin/sh", "-c", wait}).code, 0);
  const auto state = [&](const std::string& word) {
    return wait_until([&] { return absl::StrContains(xce({"job", "1"}).out, word); }, kSoon);
  };
  ASSERT_TRUE(state("RUNNING"));
  up_.signal(SIGINT);
  EXPECT_EQ(up_.wait(kSoon), 0);
  EXPECT_THAT(said(), HasSubstr("1 job is still running"));
  up();
  EXPECT_TRUE(state("RUNNING"));
  up_.signal(SIGINT);
  ASSERT_TRUE(
      wait_until([&] { return absl::StrContains(said(), "1 job is still running"); }, kSoon));
  up_.signal(SIGINT);
  EXPECT_EQ(up_.wait(kSoon), 0);
  up();
  EXPECT_TRUE(state("KILLED"));
}

TEST_F(Up, DownStopsItAndCommandsThenSuggestUp) {
  EXPECT_THAT(xce({"down"}).out, HasSubstr("is not running"));
  up();
  ASSERT_EQ(xce({"run", "--workdir", home_, "--", "seq", "100000"}).code, 0);
  EXPECT_EQ(xce({"logs", "--tail", "2", "1"}).out, "99999\n100000\n");
  EXPECT_EQ(xce({"logs", "-f", "-n", "1", "1"}).out, "100000\n");
  EXPECT_THAT(xce({"submit", "-m", "900T", "--", "true"}).err, HasSubstr("enough memory"));
  EXPECT_EQ(xce({"version"}).out, xce({"--version"}).out);
  EXPECT_THAT(xce({"down"}).out, HasSubstr("Stopped"));
  EXPECT_EQ(up_.wait(kSoon), 0);
  expect_no_processes();
  EXPECT_THAT(xce({"jobs"}).err, HasSubstr("start one with 'xce up'"));
}

TEST_F(Up, CommandsSuggestItBeforeItHasEverRun) {
  const std::vector<std::string> commands[] = {
      {"logs", "1"}, {"wait", "1"}, {"top"}, {"cluster", "status"}, {"cluster", "remove", "2"}};
  for (std::vector<std::string> command : commands) {
    command.insert(command.end(), {"--deadline", "300ms"});
    EXPECT_THAT(xce(command).err, HasSubstr("start one with 'xce up'")) << command[0];
  }
}

TEST_F(Up, ADaemonThatDiesIsStartedAgain) {
  up();
  for (const std::string program : {"xcecd", "xce_scheduler", "xce_controller"}) {
    const pid_t old = process(program);
    ASSERT_GT(old, 0) << program;
    kill(old, SIGKILL);
    EXPECT_TRUE(wait_until([&] { return process(program) > 0 && process(program) != old; }, kSoon));
    const Finished job = xce({"run", "--workdir", home_, "--", "/bin/true"});
    EXPECT_EQ(job.code, 0) << program << ": " << job.err;
  }
  EXPECT_THAT(said(), HasSubstr("the worker exited on signal 9; restarting it"));
}

TEST_F(Up, AnOwnerWhoIsNotRootIsItsAdministrator) {
  const auto as_owner = [](std::vector<std::string> args) {
    args.insert(args.begin(), {"--user", "--map-user=1", "--map-group=1", find_program("cli/xce")});
    return args;
  };
  const auto owner = [&](std::vector<std::string> args) {
    return run("/usr/bin/unshare", as_owner(std::move(args)), env_);
  };
  if (owner({"version"}).code != 0) GTEST_SKIP() << "needs user namespaces";
  std::vector<std::string> command = as_owner({"up"});
  command.insert(command.begin(), "/usr/bin/unshare");
  ASSERT_TRUE(up_.start(command, home_ + "/log", env_).ok());
  ASSERT_TRUE(wait_until([&] { return absl::StrContains(said(), "Ctrl-C stops"); }, kSoon));
  char host[256] = "";
  gethostname(host, sizeof host - 1);
  ASSERT_TRUE(wait_until([&] { return owner({"host", host}).code == 0; }, kSoon));
  const std::vector<std::string> commands[] = {
      {"queue", "add", "night"},
      {"drain", host},
      {"qos", "add", "high"},
      {"limits", "set", "jobs=5"},
      {"limits", "*"},
      {"reservation", "create", "r", "--hosts", host, "--duration", "1h", "--users", "ann"},
      {"config", "export"},
      {"submit", "--workdir", home_, "--priority", "5", "--", "true"},
      {"modify", "1", "--priority", "9"},
      {"hold", "1"}};
  for (const auto& each : commands) {
    const Finished done = owner(each);
    EXPECT_EQ(done.code, 0) << each[0] << ": " << done.err;
  }
  EXPECT_THAT(owner({"job", "1", "--json"}).out, HasSubstr("\"admin_hold\":false"));
}

TEST_F(Up, ServesItsOwnerAlone) {
  up();
  const std::string note = read_file(home_ + "/.config/xce/" + [] {
    char host[256] = "";
    gethostname(host, sizeof host - 1);
    return absl::StrCat("up.", host, ".toml");
  }());
  const size_t at = note.find("127.0.0.1:");
  ASSERT_NE(at, std::string::npos) << note;
  const std::string address = note.substr(at, note.find('"', at) - at);
  const Finished stranger =
      run("cli/xce", {"--deadline", "3", "jobs"}, {"HOME=/nonexistent", "XCE_MASTERS=" + address});
  EXPECT_NE(stranger.code, 0) << stranger.out;
  EXPECT_EQ(std::filesystem::status(home_ + "/.xce").permissions() & std::filesystem::perms(077),
            std::filesystem::perms::none);
}

TEST_F(Up, SaysWhatIsWrong) {
  up();
  const Finished second = xce({"up"});
  EXPECT_EQ(second.code, 1);
  EXPECT_THAT(second.err, HasSubstr("your cluster is already running"));
  EXPECT_THAT(second.err, HasSubstr(home_ + "/.xce"));
  // Another user, say: the usual port is taken, so that theirs gets another one.
  const std::string elsewhere = home_ + "/other";
  Process other;
  ASSERT_TRUE(
      other.start({find_program("cli/xce"), "up"}, home_ + "/log2", {"HOME=" + elsewhere}).ok());
  EXPECT_TRUE(wait_until(
      [&] { return absl::StrContains(read_file(home_ + "/log2"), "Ctrl-C stops the cluster"); },
      kSoon))
      << read_file(home_ + "/log2");
  EXPECT_EQ(other.terminate(kSoon), 0);
  // A program is missing.
  std::filesystem::copy_file(find_program("cli/xce"), home_ + "/xce");
  const Finished alone = run(home_ + "/xce", {"up"}, {"HOME=" + elsewhere, "PATH=/nonexistent"});
  EXPECT_EQ(alone.code, 3);
  EXPECT_THAT(alone.err, HasSubstr("cannot find the program xce_controller next to"));
}

}  // namespace
}  // namespace xce::e2e
