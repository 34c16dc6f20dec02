// The hub with real hosts: xce_step processes of this machine.
#include "frontend/launch/task_hub.h"

#include <gtest/gtest.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <map>

#include "libxce/client/testing/cutting_proxy.h"

namespace xce::cli {
namespace {

using client::CuttingProxy;
using stream::Message;

class TaskHubTest : public testing::Test {
 protected:
  void SetUp() override { open(1); }
  void open(size_t hosts) {
    auto hub = TaskHub::open(hosts, {}, "127.0.0.1:1");
    ASSERT_TRUE(hub.ok()) << hub.status();
    hub_ = *std::move(hub);
  }
  void TearDown() override {
    for (const pid_t pid : steps_) {
      kill(pid, SIGKILL);
      waitpid(pid, nullptr, 0);
    }
  }

  // A host with its tasks. port: instead of the hub's.
  void start(const std::string& tasks, int host, std::vector<std::string> words,
             uint16_t port = 0) {
    stream::Meeting meeting = hub_->meeting();
    if (port != 0) meeting.port = port;
    meeting.addresses = {"127.0.0.1"};
    const std::string link = to_text(meeting), index = std::to_string(host);
    words.insert(words.begin(), "worker/step/xce_step");
    std::vector<char*> argv;
    for (std::string& word : words) argv.push_back(word.data());
    argv.push_back(nullptr);
    const pid_t pid = fork();
    if (pid == 0) {
      setenv("XCE_STEP_LINK", link.c_str(), 1);
      setenv("XCE_STEP_TASKS", tasks.c_str(), 1);
      setenv("XCE_HOST_INDEX", index.c_str(), 1);
      execv(argv[0], argv.data());
      _exit(99);
    }
    steps_.push_back(pid);
  }

  // Serves the hosts until `done`, 30 seconds at most.
  template <typename Done>
  bool serve(Done done) {
    const int64_t until_ms = stream::steady_ms() + 30000;
    const TaskHub::Hear hear = [this](uint32_t host, const Message& message) {
      if (message.kind == Message::kOutput) output_[message.rank] += message.bytes;
      if (message.kind == Message::kEnded) ended_[message.rank] = static_cast<int>(message.value);
      if (message.kind == Message::kGather) {
        parts_ += message.bytes;
        spoken_ += message.value;
      }
      EXPECT_LT(host, 2u);
    };
    while (!done() && stream::steady_ms() < until_ms) {
      stream::Turn turn;
      hub_->join(&turn, hear);
      turn.until(stream::steady_ms() + 20);  // a process may end without a word
      turn.run();
    }
    return done();
  }
  bool all_end(size_t tasks) {
    return serve([&] { return ended_.size() == tasks && !hub_->connected(0); });
  }
  int exit_code(size_t step) {
    // It ends when it knows that all was heard, perhaps on one more connection.
    int status = 0;
    bool over = hub_ == nullptr && waitpid(steps_[step], &status, 0) > 0;
    EXPECT_TRUE(hub_ == nullptr || serve([&] {
                  over = over || waitpid(steps_[step], &status, WNOHANG) > 0;
                  return over;
                }));
    steps_.erase(steps_.begin() + static_cast<std::ptrdiff_t>(step));
    return WIFSIGNALED(status) ? 1000 + WTERMSIG(status) : WEXITSTATUS(status);
  }

  std::unique_ptr<TaskHub> hub_;
  std::vector<pid_t> steps_;
  std::map<uint32_t, std::string> output_;
  std::map<uint32_t, int> ended_;
  std::string parts_;
  uint32_t spoken_ = 0;
};

TEST_F(TaskHubTest, TasksOfTwoHostsWriteAndEnd) {
  open(2);
  start("2,1", 0, {"--", "sh", "-c", "echo $XCE_RANK of $XCE_TASKS; exit $XCE_RANK"});
  start("2,1", 1, {"--", "sh", "-c", "echo on $XCE_HOST_INDEX; kill -9 $$"});
  ASSERT_TRUE(
      serve([&] { return ended_.size() == 3 && !hub_->connected(0) && !hub_->connected(1); }));
  EXPECT_EQ(output_[0], "0 of 3\n");
  EXPECT_EQ(output_[1], "1 of 3\n");
  EXPECT_EQ(output_[2], "on 1\n");
  EXPECT_EQ(WEXITSTATUS(ended_[1]), 1);
  EXPECT_EQ(WTERMSIG(ended_[2]), SIGKILL);
  EXPECT_EQ(exit_code(1), 1000 + SIGKILL);
  EXPECT_EQ(exit_code(0), 1);
}

TEST_F(TaskHubTest, InputGoesToTheTasksThatAreNamed) {
  start("2", 0, {"--", "cat"});
  hub_->send_all(stream::encode({Message::kInput, 1, 0, "only you\n"}));
  hub_->send_all(stream::encode({Message::kInput, stream::kAllTasks, 0, "all\n"}));
  hub_->send_all(stream::encode({Message::kInput, stream::kAllTasks, 0, ""}));
  ASSERT_TRUE(all_end(2));
  EXPECT_EQ(output_[0], "all\n");
  EXPECT_EQ(output_[1], "only you\nall\n");
}

TEST_F(TaskHubTest, ATaskThatDoesNotReadHoldsUpNoSignal) {
  start("1", 0, {"--", "sh", "-c", "trap 'exit 7' USR1; echo ready; while :; do sleep 0.01; done"});
  ASSERT_TRUE(serve([&] { return output_[0] == "ready\n"; }));
  const auto piece =
      stream::encode({Message::kInput, stream::kAllTasks, 0, std::string(stream::kPiece, 'x')});
  for (int i = 0; i < 40 && !hub_->full(); ++i) hub_->send_all(piece);
  EXPECT_TRUE(hub_->full());
  hub_->send_all(stream::encode({Message::kSignal, 0, SIGUSR1, ""}));
  ASSERT_TRUE(all_end(1));
  EXPECT_EQ(WEXITSTATUS(ended_[0]), 7);
}

TEST_F(TaskHubTest, NothingIsLostWhereverTheConnectionIsCut) {
  for (const CuttingProxy::Way way : {CuttingProxy::Way::kToMaster, CuttingProxy::Way::kToClient}) {
    for (size_t cut = 0; cut < 1500; cut += 97) {
      open(1);
      output_.clear();
      ended_.clear();
      CuttingProxy proxy(hub_->meeting().port);
      proxy.cut_after(way, cut);
      start("1", 0, {"--", "sh", "-c", "echo one; cat; echo three"}, proxy.port());
      hub_->send_all(stream::encode({Message::kInput, 0, 0, "two\n"}));
      hub_->send_all(stream::encode({Message::kInput, 0, 0, ""}));
      ASSERT_TRUE(all_end(1)) << cut;
      EXPECT_EQ(output_[0], "one\ntwo\nthree\n") << cut;
      EXPECT_EQ(exit_code(0), 0) << cut;
    }
  }
}

TEST_F(TaskHubTest, ATerminalHasItsSizeAndPassesKeysOn) {
  start("1", 0,
        {"--pty=31x99", "--", "sh", "-c", "trap 'stty size; exit 4' INT; stty size; read x"});
  ASSERT_TRUE(serve([&] { return output_[0] == "31 99\r\n"; }));
  hub_->send_all(stream::encode({Message::kSize, 100, 40, ""}));
  hub_->send_all(stream::encode({Message::kInput, 0, 0, "\x03"}));  // Ctrl-C
  ASSERT_TRUE(all_end(1));
  EXPECT_EQ(output_[0], "31 99\r\n^C40 100\r\n");
  EXPECT_EQ(WEXITSTATUS(ended_[0]), 4);
}

TEST_F(TaskHubTest, TasksOfAllHostsMeetByPmi) {
  open(2);
  const std::vector<std::string> words = {
      "--", "bash", "-c",
      "ask() { echo \"$1\" >&$PMI_FD; read -r line <&$PMI_FD; }\n"
      "ask \"cmd=put kvsname=x key=k$PMI_RANK value=v$PMI_RANK\"; ask cmd=barrier_in\n"
      "ask \"cmd=get kvsname=x key=k$((1 - PMI_RANK))\"; echo ${line##* }"};
  start("1,1", 0, words);
  start("1,1", 1, words);
  ASSERT_TRUE(serve([&] { return spoken_ == 2; }));
  stream::send_pieces(Message::kGathered, parts_,
                      [&](const stream::Link::Message& piece) { hub_->send_all(piece); });
  ASSERT_TRUE(serve([&] { return ended_.size() == 2; }));
  EXPECT_EQ(output_[0], "value=v1\n");
  EXPECT_EQ(output_[1], "value=v0\n");
}

TEST_F(TaskHubTest, TasksEndSoonAfterTheCommandHasGone) {
  start("1", 0, {"--", "sh", "-c", "echo ready; exec sleep 1000"});
  ASSERT_TRUE(serve([&] { return output_[0] == "ready\n"; }));
  hub_.reset();
  EXPECT_EQ(exit_code(0), 1000 + SIGTERM);  // after five seconds
}

TEST_F(TaskHubTest, WhoDoesNotKnowTheKeyIsNotHeard) {
  stream::Meeting meeting = hub_->meeting();
  auto other = TaskHub::open(1, {}, "");
  ASSERT_TRUE(other.ok());
  std::swap(hub_, *other);  // its key, at the first one's port
  start("1", 0, {"--", "true"}, meeting.port);
  std::swap(hub_, *other);
  const int64_t until_ms = stream::steady_ms() + 500;
  serve([&] { return hub_->ever_connected(0) || stream::steady_ms() > until_ms; });
  EXPECT_FALSE(hub_->ever_connected(0));
}

}  // namespace
}  // namespace xce::cli
