#include "model/stream/stop_socket.h"

#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <random>

namespace xce::stream {
namespace {

StopSocket::Script a_script() { return {std::random_device()(), 17, 2}; }

TEST(StopSocket, CarriesARequestAndItsAnswer) {
  const StopSocket::Script script = a_script();
  StopSocket shepherd = StopSocket::listen(script, getuid());
  StopSocket command = StopSocket::connect(script);
  ASSERT_TRUE(command.send({StopKind::kHostLost, "n2"}));
  const StopRequest request = shepherd.receive().value_or(StopRequest());
  EXPECT_EQ(request.kind, StopKind::kHostLost);
  EXPECT_EQ(request.host, "n2");
  EXPECT_FALSE(command.receive());
  ASSERT_TRUE(shepherd.send({StopKind::kTimeLimit, ""}));
  EXPECT_EQ(command.receive().value_or(StopRequest()).kind, StopKind::kTimeLimit);
}

TEST(StopSocket, ReachesOnlyTheLivingShepherdOfItsOwnAttempt) {
  const StopSocket::Script script = a_script();
  StopSocket shepherd = StopSocket::listen(script, getuid());
  EXPECT_FALSE(StopSocket::connect({script.cluster, script.job, 1}).send({}));
  StopSocket command = StopSocket::connect(script);
  shepherd = {};
  EXPECT_FALSE(command.send({}));
}

TEST(StopSocket, IgnoresOtherUsers) {
  constexpr uid_t kNobody = 65534;
  const StopSocket::Script script = a_script();
  StopSocket shepherd = StopSocket::listen(script, getuid() + 1);
  const pid_t sender = fork();
  if (sender == 0) {
    if (getuid() == 0 && setuid(kNobody) != 0) _exit(2);
    _exit(StopSocket::connect(script).send({StopKind::kHostLost, "n2"}) ? 0 : 1);
  }
  int status = 0;
  waitpid(sender, &status, 0);
  ASSERT_EQ(status, 0);
  EXPECT_FALSE(shepherd.receive());
}

}  // namespace
}  // namespace xce::stream
