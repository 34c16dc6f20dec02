#include "model/stream/stop_socket.h"

#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstddef>
#include <cstring>
#include <string>

namespace xce::stream {
namespace {

constexpr size_t kMaxMessageBytes = 512;  // more than a kind and the longest name of a host

// Calls bind() or connect() with the script's address.
template <typename Attach>
UniqueFd open_socket(const StopSocket::Script& script, const Attach& attach) {
  const std::string name = "xce-script-" + std::to_string(script.cluster) + "-" +
                           std::to_string(script.job) + "." + std::to_string(script.attempt);
  sockaddr_un address{AF_UNIX, {}};
  name.copy(&address.sun_path[1], name.size());
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1 + name.size());
  UniqueFd fd(socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  const int on = 1;  // this also gives a connecting socket an address for the answer
  if (setsockopt(fd.get(), SOL_SOCKET, SO_PASSCRED, &on, sizeof on) != 0 ||
      attach(fd.get(), reinterpret_cast<const sockaddr*>(&address), size) != 0)
    fd.reset();
  return fd;
}

}  // namespace

StopSocket StopSocket::listen(const Script& script, uid_t user) {
  StopSocket made;
  made.fd_ = open_socket(script, ::bind);
  made.user_ = user;
  return made;
}

StopSocket StopSocket::connect(const Script& script) {
  StopSocket made;
  made.fd_ = open_socket(script, ::connect);
  made.user_ = getuid();
  return made;
}

bool StopSocket::send(const StopRequest& message) {
  const std::string bytes = static_cast<char>(message.kind) + message.host;
  const auto* const to = peer_size_ == 0 ? nullptr : reinterpret_cast<const sockaddr*>(&peer_);
  return sendto(fd_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL, to, peer_size_) >= 0 ||
         errno == EAGAIN;
}

std::optional<StopRequest> StopSocket::receive() {
  std::array<char, kMaxMessageBytes> bytes{};
  // It has room only for the credentials, so the kernel drops any descriptors.
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(ucred))> control{};
  iovec data{bytes.data(), bytes.size()};
  sockaddr_un from{};
  msghdr message{&from, sizeof from, &data, 1, control.data(), control.size(), 0};
  const ssize_t size = recvmsg(fd_.get(), &message, MSG_CMSG_CLOEXEC);
  const cmsghdr* const header = size > 0 ? CMSG_FIRSTHDR(&message) : nullptr;
  if (header == nullptr || header->cmsg_type != SCM_CREDENTIALS) return std::nullopt;
  ucred sender{};
  std::memcpy(&sender, CMSG_DATA(header), sizeof sender);
  if (sender.uid != 0 && sender.uid != user_) return std::nullopt;
  peer_ = from;
  peer_size_ = message.msg_namelen;
  return StopRequest{stop_kind_of(static_cast<uint8_t>(bytes[0])),
                     std::string(&bytes[1], static_cast<size_t>(size) - 1)};
}

}  // namespace xce::stream
