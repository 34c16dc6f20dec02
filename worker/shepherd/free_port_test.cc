#include "worker/shepherd/free_port.h"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <string>

namespace xce::worker {
namespace {

class FreePortTest : public ::testing::Test {
 protected:
  static UniqueFd socket_at(int port, int (*action)(int, const sockaddr*, socklen_t)) {
    UniqueFd fd(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    const sockaddr_in address{AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {}};
    EXPECT_EQ(action(fd.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
    return fd;
  }

  void listen_on_port() {
    listener_ = socket_at(port_.number(), bind);
    ASSERT_EQ(listen(listener_.get(), 1), 0);
  }

  // Returns the proof, or "".
  std::string ask(char question, uid_t user, const std::vector<pid_t>& processes = {}) {
    const UniqueFd asker = socket_at(port_.number() + kWitnessOffset, connect);
    std::string bytes(kQuestionBytes, question);
    EXPECT_GT(send(asker.get(), bytes.data(), bytes.size(), 0), 0);
    pollfd waiting{port_.fd(), POLLIN, 0};
    EXPECT_EQ(poll(&waiting, 1, -1), 1);
    port_.answer(user, [&processes] { return processes; });
    return recv(asker.get(), bytes.data(), bytes.size(), 0) > 0 ? bytes : "";
  }

  FreePort port_ = FreePort::claim();
  UniqueFd listener_;
};

TEST_F(FreePortTest, ConfirmsOnlyAListenerOfTheJobsUserOrProcesses) {
  EXPECT_EQ(ask('a', geteuid()), "");
  listen_on_port();
  EXPECT_NE(ask('a', geteuid()), "");
  EXPECT_EQ(ask('a', geteuid() + 1), "");
  EXPECT_NE(ask('a', geteuid() + 1, {getpid()}), "");
}

TEST_F(FreePortTest, EachQuestionKeepsAProofOfItsOwn) {
  listen_on_port();
  const std::string proof = ask('a', geteuid());
  EXPECT_NE(ask('b', geteuid()), proof);
  EXPECT_EQ(ask('a', geteuid()), proof);
}

}  // namespace
}  // namespace xce::worker
