// xcecd as a process, with no controller there.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <utility>
#include <vector>

#include "common/base/unique_fd.h"
#include "libxce/client/testing/mock_master.h"
#include "libxce/client/testing/program.h"
#include "worker/common/job_files.h"
#include "worker/common/record.h"
#include "worker/shepherd/shepherd.h"

namespace xce {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

using client::DeadPort;

struct Program : client::Program {
  explicit Program(std::vector<std::string> args)
      : client::Program("worker/xcecd", std::move(args)) {}
};

std::string fresh_dir() {
  const char* base = std::getenv("TEST_TMPDIR");
  std::string pattern = std::string(base == nullptr ? "/tmp" : base) + "/startup.XXXXXX";
  return mkdtemp(pattern.data()) == nullptr ? "" : pattern;
}

TEST(Startup, WaitsForAClusterAndTellsEachCandidate) {
  DeadPort one, two;
  Program worker({"--jobs-as-root", "--peers", "a=" + one.address() + ",b=" + two.address(),
                  "--name", "n1", "--data-dir", fresh_dir(), "--call-deadline-ms", "300",
                  "--hello-interval-ms", "50"});
  ASSERT_TRUE(worker.says("no controller is available yet")) << worker.said();
  ASSERT_TRUE(worker.says("no controller is available yet (attempt 2)")) << worker.said();
  EXPECT_THAT(worker.said(), HasSubstr("waiting for a cluster"));
  EXPECT_THAT(worker.said(), HasSubstr("controller candidate 1 of 2: " + one.address()));
  EXPECT_THAT(worker.said(), HasSubstr(one.address() + " ECONNREFUSED"));
  EXPECT_THAT(worker.said(), HasSubstr(two.address() + " ECONNREFUSED"));
  worker.signal(SIGTERM);
  EXPECT_EQ(worker.wait(), 0);
}

TEST(Startup, OneControllerIsTheListOfOne) {
  DeadPort one;
  Program worker({"--jobs-as-root", "--peers", one.address(), "--name", "n1", "--data-dir",
                  fresh_dir(), "--call-deadline-ms", "300"});
  ASSERT_TRUE(worker.says("no controller is available yet")) << worker.said();
  EXPECT_THAT(worker.said(), HasSubstr("controller candidate 1 of 1: " + one.address()));
  EXPECT_THAT(worker.said(), HasSubstr(one.address() + " ECONNREFUSED"));
}

TEST(Startup, GivesUpWhenAskedTo) {
  DeadPort one, two;
  Program worker({"--jobs-as-root", "--peers", one.address() + "," + two.address(), "--name", "n1",
                  "--data-dir", fresh_dir(), "--call-deadline-ms", "300", "--exit-if-unreachable"});
  EXPECT_EQ(worker.wait(), 1);
  EXPECT_THAT(worker.said(), HasSubstr(one.address() + " ECONNREFUSED"));
  EXPECT_THAT(worker.said(), HasSubstr(two.address() + " ECONNREFUSED"));
  EXPECT_THAT(worker.said(), Not(HasSubstr("waiting")));
}

TEST(Startup, ABadEntryIsNamed) {
  Program worker({"--jobs-as-root", "--peers", "a=127.0.0.1:1,b=127.0.0.1:none", "--name", "n1",
                  "--data-dir", fresh_dir()});
  EXPECT_EQ(worker.wait(), 2);
  EXPECT_THAT(worker.said(), HasSubstr("b=127.0.0.1:none"));
}

TEST(Startup, RootWithoutTlsMustSayAsWhomJobsRun) {
  if (geteuid() != 0) GTEST_SKIP() << "for root only";
  DeadPort one;
  const std::vector<std::string> args = {
      "--peers", one.address(), "--name", "n1", "--data-dir", fresh_dir(), "--exit-if-unreachable"};
  Program refused(args);
  EXPECT_EQ(refused.wait(), 2);
  EXPECT_THAT(refused.said(), HasSubstr("--jobs-as USER"));
  std::vector<std::string> as_nobody = args;
  as_nobody.insert(as_nobody.end(), {"--jobs-as", "nobody"});
  Program worker(as_nobody);
  EXPECT_TRUE(worker.says("all jobs run as nobody")) << worker.said();
  as_nobody.back() = "no such user";
  Program unknown(as_nobody);
  EXPECT_EQ(unknown.wait(), 2);
  EXPECT_THAT(unknown.said(), HasSubstr("no such user on this host: no such user"));
}

TEST(Startup, APamSessionThatCannotBeHadIsSaid) {
  if (geteuid() != 0) GTEST_SKIP() << "for root only";
  Program nothing({"--jobs-as", "nobody", "--peers", "127.0.0.1:1", "--data-dir", fresh_dir(),
                   "--pam", "no-such-service"});
  EXPECT_EQ(nothing.wait(), 2);
  EXPECT_THAT(nothing.said(), HasSubstr("cannot read /etc/pam.d/no-such-service"));
  Program as_root(
      {"--jobs-as-root", "--peers", "127.0.0.1:1", "--data-dir", fresh_dir(), "--pam", "login"});
  EXPECT_EQ(as_root.wait(), 2);
  EXPECT_THAT(as_root.said(), HasSubstr("--pam requires running xcecd as root"));
}

TEST(Startup, IsolationThatCannotBeProvidedIsRefused) {
  for (const std::string flag : {"--cgroup", "--jobs-unit", "--private-tmp"}) {
    Program worker({"--jobs-as-root", "--peers", "127.0.0.1:1", "--data-dir", fresh_dir(),
                    "--exit-if-unreachable", flag, "/proc/none"});
    EXPECT_EQ(worker.wait(), 2) << flag;
    EXPECT_THAT(worker.said(), HasSubstr(flag));
  }
}

// The job's shepherd counts as alive for as long as the result is open.
UniqueFd launch_job(const std::string& data_dir, const std::string& name, const std::string& spec) {
  const std::string dir = data_dir + "/jobs/" + name;
  std::filesystem::create_directories(dir);
  std::ofstream(dir + "/" + worker::kSpecFile) << spec;
  return UniqueFd(worker::create_status_file(dir));
}

TEST(Startup, IsRefusedWhileJobsOfAnUnsupportedReleaseRun) {
  const std::string dir = fresh_dir();
  std::filesystem::create_directories(dir);
  std::ofstream(dir + "/lock").close();  // by which a worker recognizes its directory
  worker::Record old_spec;
  old_spec.add("host", "n1");
  UniqueFd first = launch_job(dir, "7.1", old_spec.encode());
  UniqueFd second = launch_job(dir, "12.2", old_spec.encode());
  launch_job(dir, "8.1", old_spec.encode());  // it has ended
  const UniqueFd supported = launch_job(dir, "9.1", worker::encode_spec({}));
  const UniqueFd damaged = launch_job(dir, "10.1", "");
  DeadPort one;
  const std::vector<std::string> args = {
      "--jobs-as-root", "--peers", one.address(), "--data-dir", dir, "--call-deadline-ms", "300",
      "--exit-if-unreachable"};
  Program refused(args);
  EXPECT_EQ(refused.wait(), 1);
  EXPECT_THAT(refused.said(), HasSubstr("started: 7, 12. They keep running. Run a worker of"));
  EXPECT_FALSE(std::filesystem::exists(dir + "/outbox"));
  first.reset();
  second.reset();
  Program accepted(args);
  EXPECT_TRUE(accepted.says("ECONNREFUSED")) << accepted.said();
}

TEST(Startup, ADataDirectoryOfAnotherUserIsRefused) {
  const std::string dir = fresh_dir();
  if (chown(dir.c_str(), 12345, 12345) != 0) GTEST_SKIP() << "there is one user only";
  Program worker({"--jobs-as-root", "--peers", "127.0.0.1:1", "--data-dir", dir + "/w1"});
  EXPECT_EQ(worker.wait(), 1);
  EXPECT_THAT(worker.said(), HasSubstr(dir + " belongs to another user"));
}

}  // namespace
}  // namespace xce
