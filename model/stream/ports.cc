#include "model/stream/ports.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>

namespace xce::stream {
namespace {

void send_without_delay(int fd) {
  const int yes = 1;
  setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
}

// Without a descriptor if it has failed at once.
UniqueFd connect_to_loopback(uint16_t port, bool ipv6) {
  UniqueFd fd(socket(ipv6 ? AF_INET6 : AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  const sockaddr_in four{AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {}};
  const sockaddr_in6 six{AF_INET6, htons(port), 0, in6addr_loopback, 0};
  const int result = ipv6
                         ? connect(fd.get(), reinterpret_cast<const sockaddr*>(&six), sizeof six)
                         : connect(fd.get(), reinterpret_cast<const sockaddr*>(&four), sizeof four);
  if (result != 0 && errno != EINPROGRESS) return {};
  send_without_delay(fd.get());
  return fd;
}

bool is_temporary(int error) { return error == EAGAIN || error == EINTR; }

}  // namespace

void ForwardedPorts::accept_from(int listener, uint16_t port) {
  listener_ = listener;
  port_ = port;
}

void ForwardedPorts::accept_one() {
  UniqueFd fd(accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK));
  if (!fd) return;
  send_without_delay(fd.get());
  channels_[++last_id_].fd = std::move(fd);
  send_(encode({Message::kPortOpen, last_id_, port_, ""}));
}

// A server on "localhost" may have only one of its two addresses.
void ForwardedPorts::connect(uint32_t id, Channel* channel) {
  channel->fd = connect_to_loopback(channel->connecting_to, channel->tries_ipv6);
  if (channel->fd) return;
  if (!std::exchange(channel->tries_ipv6, true))
    channel->fd = connect_to_loopback(channel->connecting_to, /*ipv6=*/true);
  if (!channel->fd) reset(id);
}

void ForwardedPorts::finish_connecting(uint32_t id, Channel* channel) {
  int error = 0;
  socklen_t size = sizeof error;
  getsockopt(channel->fd.get(), SOL_SOCKET, SO_ERROR, &error, &size);
  if (error == 0)
    channel->connecting_to = 0;
  else if (std::exchange(channel->tries_ipv6, true))
    reset(id);
  else
    connect(id, channel);
}

void ForwardedPorts::reset(uint32_t id) {
  channels_.erase(id);
  send_(encode({Message::kPortReset, id, 0, ""}));
}

bool ForwardedPorts::take(const Message& message) {
  if (message.kind == Message::kPortOpen) {
    Channel& channel = channels_[message.rank];
    channel.connecting_to = static_cast<uint16_t>(message.value);
    connect(message.rank, &channel);
    return true;
  }
  if (message.kind < Message::kPortOpen || message.kind > Message::kPortReset) return false;
  const auto found = channels_.find(message.rank);
  if (found == channels_.end()) return true;  // this end has reset it
  Channel& channel = found->second;
  if (message.kind == Message::kPortCredit) {
    channel.credit += message.value;
  } else if (message.kind == Message::kPortReset) {
    channel.has_read_end = channel.has_got_end = true;  // what has arrived is still written
  } else {
    channel.has_got_end = message.bytes.empty();
    channel.unwritten += message.bytes;
    if (channel.unwritten.size() > kWindowBytes) reset(message.rank);
  }
  return true;
}

void ForwardedPorts::read(uint32_t id) {
  const auto found = channels_.find(id);
  if (found == channels_.end() || found->second.has_read_end) return;
  Channel& channel = found->second;
  std::string bytes(std::min(kPiece, channel.credit), '\0');
  const ssize_t size = recv(channel.fd.get(), bytes.data(), bytes.size(), MSG_DONTWAIT);
  if (size < 0) return is_temporary(errno) ? void() : reset(id);
  bytes.resize(static_cast<size_t>(size));
  channel.credit -= bytes.size();
  channel.has_read_end = bytes.empty();
  send_(encode({Message::kPortData, id, 0, std::move(bytes)}));
}

void ForwardedPorts::write(uint32_t id) {
  const auto found = channels_.find(id);
  if (found == channels_.end()) return;
  Channel& channel = found->second;
  if (channel.connecting_to != 0) return finish_connecting(id, &channel);
  const ssize_t size = send(channel.fd.get(), channel.unwritten.data(), channel.unwritten.size(),
                            MSG_DONTWAIT | MSG_NOSIGNAL);
  if (size < 0) return is_temporary(errno) ? void() : reset(id);
  channel.unwritten.erase(0, static_cast<size_t>(size));
  send_(encode({Message::kPortCredit, id, static_cast<uint32_t>(size), ""}));
}

void ForwardedPorts::join(Turn* turn, bool link_is_full) {
  for (auto next = channels_.begin(); next != channels_.end();) {
    const uint32_t id = next->first;
    Channel& channel = (next++)->second;
    const int fd = channel.fd.get();
    if (channel.connecting_to != 0 || !channel.unwritten.empty()) {
      turn->add(fd, POLLOUT, [this, id] { write(id); });
    } else if (channel.has_got_end && channel.has_read_end) {
      channels_.erase(id);
      continue;
    } else if (channel.has_got_end && !std::exchange(channel.has_written_end, true)) {
      shutdown(fd, SHUT_WR);
    }
    if (channel.connecting_to == 0 && !channel.has_read_end && channel.credit != 0 && !link_is_full)
      turn->add(fd, POLLIN, [this, id] { read(id); });
  }
  if (channels_.size() < kMaxConnections) turn->add(listener_, POLLIN, [this] { accept_one(); });
}

}  // namespace xce::stream
