#include "common/net/exchange.h"

#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "common/base/host_port.h"

namespace xce::net {
namespace {

constexpr size_t kMaxLine = 8192;

absl::StatusOr<int> connect_to(const sockaddr* to, socklen_t size, Deadline until) {
  const int fd = socket(to->sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  int error = fd >= 0 && connect(fd, to, size) == 0 ? 0 : errno;
  if (socklen_t bytes = sizeof error; error == EINPROGRESS) {
    error = ETIMEDOUT;
    if (wait_ready(fd, POLLOUT, until)) getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &bytes);
  }
  if (error == 0) return fd;
  if (fd >= 0) close(fd);
  return absl::UnavailableError(std::strerror(error));
}

}  // namespace

bool wait_ready(int fd, short events, Deadline until) {
  while (true) {
    pollfd wait{fd, events, 0};
    const auto left_ms = (until - deadline_in(0)) / std::chrono::milliseconds(1);
    const int ready = left_ms > 0 ? poll(&wait, 1, static_cast<int>(left_ms)) : 0;
    if (ready >= 0 || errno != EINTR) return ready > 0;
  }
}

absl::StatusOr<int> dial(const std::string& address, Deadline until) {
  if (address[0] == '/') {
    sockaddr_un local{AF_UNIX};
    address.copy(local.sun_path, sizeof local.sun_path - 1);
    return connect_to(reinterpret_cast<sockaddr*>(&local), sizeof local, until);
  }
  std::string host;
  uint16_t port = 0;
  if (!parse_host_port(address, &host, &port))
    return absl::UnavailableError("the port is missing: write host:port");
  addrinfo wanted{}, *found = nullptr;
  wanted.ai_socktype = SOCK_STREAM;
  if (const int unknown = getaddrinfo(host.c_str(), absl::StrCat(port).c_str(), &wanted, &found))
    return absl::UnavailableError(
        absl::StrCat("cannot resolve host name ", host, ": ", gai_strerror(unknown)));
  absl::StatusOr<int> fd;
  for (const addrinfo* each = found; each != nullptr && !fd.ok(); each = each->ai_next)
    fd = connect_to(each->ai_addr, each->ai_addrlen, until);
  freeaddrinfo(found);
  return fd;
}

bool send_line(int fd, const std::string& line) {
  const std::string all = line + "\n";
  return send(fd, all.data(), all.size(), MSG_NOSIGNAL) == static_cast<ssize_t>(all.size());
}

std::string receive_line(int fd, Deadline until) {
  std::string line;
  char buffer[1024];
  while (line.size() < kMaxLine && wait_ready(fd, POLLIN, until)) {
    ssize_t n = recv(fd, buffer, sizeof buffer, MSG_PEEK);
    if (n <= 0) break;
    const auto* const end = static_cast<const char*>(std::memchr(buffer, '\n', n));
    if (end != nullptr) n = end - buffer + 1;
    if (recv(fd, buffer, n, 0) != n) break;
    if (end != nullptr) return line.append(buffer, n - 1);
    line.append(buffer, n);
  }
  return "";
}

}  // namespace xce::net
