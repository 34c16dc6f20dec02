#include "worker/step/uplink.h"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <poll.h>
#include <unistd.h>

namespace xce::worker {
namespace {

TEST(Uplink, GivesUpOnACommandThatItNeverReachesAfterAMinute) {
  const int64_t before_ms = stream::steady_ms();
  Uplink uplink({std::string(32, 'k'), 0, {}}, 0, 1, Uplink::kForever);  // it has no address
  const int64_t after_ms = stream::steady_ms();
  stream::Turn turn;
  std::vector<std::string> messages;
  uplink.join(&turn, &messages);
  EXPECT_FALSE(uplink.gone(before_ms + 60'000));
  EXPECT_TRUE(uplink.gone(after_ms + 60'001));
}

TEST(Uplink, WaitsForASilentCommandThatItHasReached) {
  const int listener = stream::open_listener(0);
  sockaddr_in6 bound{};  // the port is where IPv4 has it
  socklen_t size = sizeof bound;
  ASSERT_EQ(getsockname(listener, reinterpret_cast<sockaddr*>(&bound), &size), 0);
  const std::string key(32, 'k');
  constexpr int64_t kPatienceMs = 600'000;
  Uplink uplink({key, ntohs(bound.sin6_port), {"127.0.0.1"}}, 0, 1, kPatienceMs);
  std::unique_ptr<stream::Socket> command;
  std::vector<std::string> messages;
  std::string received;
  while (received.empty()) {
    stream::Turn turn;
    uplink.join(&turn, &messages);
    turn.add(listener, POLLIN, [&] {
      command = std::make_unique<stream::Socket>(accept(listener, nullptr, nullptr),
                                                 net::TlsContext::of_key(key),
                                                 net::TlsSession::Side::kServer);
    });
    if (command) turn.add(command->fd(), command->events(), [&] { command->move(&received); });
    turn.run();
  }
  command.reset();
  while (!uplink.gone(INT64_MAX)) {  // until it notices
    stream::Turn turn;
    uplink.join(&turn, &messages);
    turn.run();
  }
  EXPECT_FALSE(uplink.gone(stream::steady_ms() + kPatienceMs / 2));
  EXPECT_TRUE(uplink.gone(stream::steady_ms() + kPatienceMs + 1));
  close(listener);
}

}  // namespace
}  // namespace xce::worker
