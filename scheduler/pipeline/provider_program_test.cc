#include "scheduler/pipeline/provider_program.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <fstream>
#include <nlohmann/json.hpp>
#include <sstream>
#include <string>

#include "common/base/json_parse.h"

namespace xce::sched {
namespace {

class ProviderProgramTest : public ::testing::Test {
 protected:
  ProviderProgramTest() {
    call_.action = ProviderAction::kStart;
    call_.pool.name = "p";
    call_.pool.provider = ::testing::UnitTest::GetInstance()->current_test_info()->name();
    call_.pool.settings = {"tags=a=b \"c\""};
    call_.instances = {{"k1", "p-1", "", 7}};
  }
  ProviderAnswer run(const std::string& script, int64_t limit_ms = 60'000) {
    const std::string path = dir_ + "/" + call_.pool.provider;
    std::ofstream(path) << "#!/bin/sh\ncd " << dir_ << "\n" << script << "\n";
    chmod(path.c_str(), 0700);
    return call(limit_ms);
  }
  ProviderAnswer call(int64_t limit_ms) {
    call_.deadline_ms = monotonic_ms() + limit_ms;
    ProviderProgram provider({"/nonexistent", dir_},
                             [](const ProviderInstance& one) { return "secret of " + one.key; });
    return provider.call(call_, stop_);
  }
  nlohmann::json last_request() const {
    std::ostringstream text;
    text << std::ifstream(dir_ + "/request").rdbuf();
    return parse_json<nlohmann::json>(text.str());
  }

  const std::string dir_ = ::testing::TempDir();
  ProviderCall call_;
  std::atomic<bool> stop_{false};
};

TEST_F(ProviderProgramTest, PassesTheRequestAndReadsTheAnswer) {
  const ProviderAnswer answer = run(
      R"(cat >request; echo log >&2; echo "{\"instances\":[{\"key\":\"k1\",\"state\":\"running\",\"id\":\"$1\"}]}")");
  ASSERT_EQ(answer.instances.size(), 1U) << answer.error;
  EXPECT_EQ(answer.instances[0].state, InstanceState::kRunning);
  EXPECT_EQ(answer.instances[0].id, "start");
  const nlohmann::json request = last_request();
  EXPECT_EQ(request["settings"]["tags"], "a=b \"c\"");
  EXPECT_EQ(request["instances"][0]["credential"], "secret of k1");
  EXPECT_EQ(request["instances"][0]["job"], 7);
}

TEST_F(ProviderProgramTest, ReadsARequestForAnotherCall) {
  call_.pool.status.failures = 3;
  const ProviderAnswer answer =
      run(R"(cat >request; echo '{"instances":[{"key":"k1","state":"failed","retry":true}]}')");
  EXPECT_TRUE(answer.instances.at(0).retry);
  EXPECT_EQ(last_request()["failures"], 3);
}

TEST_F(ProviderProgramTest, ChildrenEndEvenIfTheSchedulerDiesOrIsPaused) {
  prctl(PR_SET_CHILD_SUBREAPER, 1);  // as in a container, nobody reaps the orphans
  for (const int signal : {SIGKILL, SIGSTOP}) {
    const std::string fifo = dir_ + "/child_is_alive";
    unlink(fifo.c_str());
    ASSERT_EQ(mkfifo(fifo.c_str(), 0600), 0);
    const pid_t scheduler = fork();
    if (scheduler == 0) {
      run("sleep 600 >child_is_alive; true", signal == SIGKILL ? 600'000 : 10'000);
      _exit(0);
    }
    pollfd child{open(fifo.c_str(), O_RDONLY), POLLIN, 0};  // returns once the child runs
    kill(scheduler, signal);
    EXPECT_EQ(poll(&child, 1, 25'000), 1) << signal;
    kill(scheduler, SIGKILL);
    waitpid(scheduler, nullptr, 0);
    close(child.fd);
  }
}

TEST_F(ProviderProgramTest, NamesAHighExitCode) {
  EXPECT_EQ(run("exit 255").error, dir_ + "/NamesAHighExitCode exited with code 255");
}

TEST_F(ProviderProgramTest, AProgramThatHasNotRunHasStartedNothing) {
  EXPECT_EQ(call(1000).instances.at(0).state, InstanceState::kFailed);
  EXPECT_EQ(run("touch ran", 0).instances.at(0).state, InstanceState::kFailed);
  EXPECT_FALSE(std::ifstream(dir_ + "/ran"));
}

TEST_F(ProviderProgramTest, AnyOtherFailureProvesNothing) {
  call_.action = ProviderAction::kList;
  const std::string one = R"({"key":"k1","state":"running"})";
  const std::string cut = R"({"instances":[)" + one, twice = cut + "," + one + "]}";
  for (const std::string& output :
       {std::string(), std::string("[]"), std::string("{}"), std::string(R"({"instances":[1]})"),
        std::string(R"({"instances":[{"key":"k1","state":"failed"}]})"),
        std::string(R"({"instances":[{"key":"k1","state":"running","id":5}]})"), cut, twice,
        std::string(R"({"instances":[],"error":"half\nlisted"})"), std::string(50'000, '[')}) {
    const ProviderAnswer answer = run("printf %s '" + output + "'");
    EXPECT_NE(answer.error, "") << output.substr(0, 80);
    EXPECT_EQ(answer.error.find('\n'), std::string::npos);
    EXPECT_TRUE(answer.instances.empty());
  }
  EXPECT_NE(run(R"(echo '{"instances":[]}'; exit 3)").error, "");
  EXPECT_NE(run(R"(echo '{"instances":[]}'; head -c 5000000 /dev/zero | tr '\0' ' ')").error, "");
  EXPECT_NE(run(R"(echo '{"instances":[]}'; exec sleep 1000)", 100).error, "");
  EXPECT_EQ(run(R"(echo '{"instances":[]}')").error, "");
}

}  // namespace
}  // namespace xce::sched
