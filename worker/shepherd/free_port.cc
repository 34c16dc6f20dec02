#include "worker/shepherd/free_port.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <cstddef>
#include <string>
#include <utility>

namespace xce::worker {
namespace {

UniqueFd claim_of_port(uint16_t port) {
  const std::string name = "xce-port-" + std::to_string(port);
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  name.copy(&address.sun_path[1], name.size());
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1 + name.size());
  UniqueFd claim(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (bind(claim.get(), reinterpret_cast<const sockaddr*>(&address), size) != 0) claim.reset();
  return claim;
}

// On every address of the host, in both families where it has both.
bool can_bind_port(uint16_t port) {
  if (const UniqueFd both(socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0)); both.get() >= 0) {
    const int off = 0;
    setsockopt(both.get(), IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off);
    sockaddr_in6 address{};
    address.sin6_family = AF_INET6;
    address.sin6_port = htons(port);
    return bind(both.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
  }
  const UniqueFd only_ipv4(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  return bind(only_ipv4.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
}

}  // namespace

FreePort claim_free_port(uint64_t job) {
  constexpr uint64_t kPorts = kLastFreePort - kFirstFreePort + 1;
  for (uint64_t tried = 0; tried < kPorts; ++tried) {
    const auto port = static_cast<uint16_t>(kFirstFreePort + (job + tried) % kPorts);
    UniqueFd claim = claim_of_port(port);
    if (claim.get() >= 0 && can_bind_port(port)) return {port, std::move(claim)};
  }
  return {};
}

}  // namespace xce::worker
