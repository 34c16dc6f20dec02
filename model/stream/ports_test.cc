#include "model/stream/ports.h"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <deque>
#include <functional>
#include <string>

#include "model/stream/socket.h"

namespace xce::stream {
namespace {

uint16_t port_of(const UniqueFd& listener) {
  sockaddr_in6 bound{};  // the port is where IPv4 has it
  socklen_t size = sizeof bound;
  getsockname(listener.get(), reinterpret_cast<sockaddr*>(&bound), &size);
  return ntohs(bound.sin6_port);
}

class ForwardedPortsTest : public ::testing::Test {
 protected:
  ForwardedPortsTest() { command_.accept_from(entrance_.get(), port_of(server_)); }

  UniqueFd dial() const {
    UniqueFd fd(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    const sockaddr_in to{AF_INET, htons(port_of(entrance_)), {htonl(INADDR_LOOPBACK)}, {}};
    EXPECT_EQ(connect(fd.get(), reinterpret_cast<const sockaddr*>(&to), sizeof to), 0);
    return fd;
  }

  void turn_once() {
    Turn turn;
    command_.join(&turn, /*link_is_full=*/false);
    host_.join(&turn, /*link_is_full=*/false);
    turn.until(steady_ms() + 1);
    turn.run();
    for (; !sent_.empty(); sent_.pop_front())
      EXPECT_TRUE(sent_.front().first->take(*decode(*sent_.front().second)));
  }

  UniqueFd accept_next() {
    UniqueFd fd;
    for (; !fd; turn_once()) fd.reset(accept(server_.get(), nullptr, nullptr));
    return fd;
  }

  std::string read_to_end(const UniqueFd& fd) {
    std::string all, piece(kPiece, '\0');
    while (true) {
      turn_once();
      const ssize_t size = recv(fd.get(), piece.data(), piece.size(), MSG_DONTWAIT);
      if (size == 0 || (size < 0 && errno != EAGAIN)) return all;
      if (size > 0) all.append(piece, 0, static_cast<size_t>(size));
    }
  }

  UniqueFd entrance_{open_listener(0)}, server_{open_listener(0)};
  std::deque<std::pair<ForwardedPorts*, Link::Message>> sent_;
  ForwardedPorts command_{[this](const Link::Message& one) { sent_.emplace_back(&host_, one); }};
  ForwardedPorts host_{[this](const Link::Message& one) { sent_.emplace_back(&command_, one); }};
};

TEST_F(ForwardedPortsTest, AnswersAfterTheRequestHasEnded) {
  const UniqueFd client = dial();
  ASSERT_EQ(send(client.get(), "ask", 3, 0), 3);
  shutdown(client.get(), SHUT_WR);
  UniqueFd served = accept_next();
  EXPECT_EQ(read_to_end(served), "ask");
  ASSERT_EQ(send(served.get(), "answer", 6, 0), 6);
  served.reset();
  EXPECT_EQ(read_to_end(client), "answer");
}

TEST_F(ForwardedPortsTest, ClosesAConnectionThatTheHostRefuses) {
  server_.reset();
  EXPECT_EQ(read_to_end(dial()), "");
}

TEST_F(ForwardedPortsTest, AConnectionThatIsNotReadHoldsUpNoOtherAndLosesNothing) {
  const UniqueFd slow = dial();
  UniqueFd flooding = accept_next();
  const std::string piece(kPiece, 'x');
  size_t flooded = 0;
  for (int refusals = 0; refusals < 50; turn_once()) {
    const ssize_t size = send(flooding.get(), piece.data(), piece.size(), MSG_DONTWAIT);
    refusals = size < 0 ? refusals + 1 : 0;
    flooded += size < 0 ? 0 : static_cast<size_t>(size);
    ASSERT_LT(flooded, size_t{64} << 20);
  }
  const UniqueFd quick = dial();
  ASSERT_EQ(send(accept_next().get(), "quick", 5, 0), 5);
  EXPECT_EQ(read_to_end(quick), "quick");
  flooding.reset();
  EXPECT_EQ(read_to_end(slow).size(), flooded);
}

}  // namespace
}  // namespace xce::stream
