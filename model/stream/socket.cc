#include "model/stream/socket.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

namespace xce::stream {
namespace {

constexpr int kReadsAtOnce = 8;  // others want their turn
constexpr unsigned kUnansweredMs = 30000;

void set(int fd, int level, int option, int value) {
  setsockopt(fd, level, option, &value, sizeof value);
}

}  // namespace

int open_listener(uint16_t port) {
  const auto listens = [](int fd, const auto& address) {
    set(fd, SOL_SOCKET, SO_REUSEADDR, 1);  // connections of the process before may still linger
    return bind(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0 &&
           listen(fd, SOMAXCONN) == 0;
  };
  const int fd = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  const int no = 0;
  sockaddr_in6 any{};
  any.sin6_family = AF_INET6;
  any.sin6_port = htons(port);
  if (fd >= 0 && setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &no, sizeof no) == 0 && listens(fd, any))
    return fd;
  if (fd >= 0) close(fd);
  const int old = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  sockaddr_in any4{};
  any4.sin_family = AF_INET;
  any4.sin_port = htons(port);
  if (old >= 0 && listens(old, any4)) return old;
  if (old >= 0) close(old);
  return -1;
}

Socket::Socket(int fd, std::shared_ptr<const net::TlsContext> context, net::TlsSession::Side side)
    : fd_(fd), tls_(std::move(context), side) {
  set(fd, IPPROTO_TCP, TCP_NODELAY, 1);
  // A machine that is gone is noticed, also when there is nothing to send.
  set(fd, SOL_SOCKET, SO_KEEPALIVE, 1);
  set(fd, IPPROTO_TCP, TCP_KEEPIDLE, 10);
  set(fd, IPPROTO_TCP, TCP_KEEPINTVL, 5);
  set(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, kUnansweredMs);
}

Socket::~Socket() { close(fd_); }

short Socket::events() const {
  return static_cast<short>(has_output() ? POLLIN | POLLOUT : POLLIN);
}

int Socket::flush() {
  while (true) {
    if (sent_ == out_.size()) {
      out_ = tls_.take_output();
      sent_ = 0;
      if (out_.empty()) return 0;
    }
    const ssize_t n =
        send(fd_, out_.data() + sent_, out_.size() - sent_, MSG_DONTWAIT | MSG_NOSIGNAL);
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) return errno == EAGAIN ? 0 : errno;
    reached_ = true;
    sent_ += static_cast<size_t>(n);
  }
}

int Socket::move(std::string* received) {
  char buffer[64 * 1024];
  for (int i = 0; i < kReadsAtOnce; ++i) {
    const ssize_t n = recv(fd_, buffer, sizeof buffer, MSG_DONTWAIT);
    if (n == 0) return ECONNRESET;
    if (n < 0 && errno == EINTR) continue;
    if (n < 0 && errno == EAGAIN) break;
    if (n < 0) return errno;
    reached_ = true;
    const absl::Status status = tls_.feed({buffer, static_cast<size_t>(n)}, received);
    if (absl::IsUnavailable(status)) return ECONNRESET;
    if (!status.ok()) {
      flush();  // tells the other side
      return EKEYREJECTED;
    }
  }
  return flush();
}

}  // namespace xce::stream
