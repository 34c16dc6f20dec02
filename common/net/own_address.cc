#include "common/net/own_address.h"

#include <netdb.h>
#include <netinet/in.h>
#include <unistd.h>

#include <cstdint>

#include "common/base/host_port.h"

namespace xce::net {

std::string address_text(const sockaddr* address) {
  char text[NI_MAXHOST];
  const bool six = address->sa_family == AF_INET6;
  if (!six && address->sa_family != AF_INET) return "";
  if (six && IN6_IS_ADDR_LINKLOCAL(&reinterpret_cast<const sockaddr_in6*>(address)->sin6_addr))
    return "";
  const socklen_t size = six ? sizeof(sockaddr_in6) : sizeof(sockaddr_in);
  if (getnameinfo(address, size, text, sizeof text, nullptr, 0, NI_NUMERICHOST) != 0) return "";
  return text;
}

std::string own_address(const std::string& towards) {
  std::string host;
  uint16_t port = 0;
  if (!parse_host_port(towards, &host, &port)) return "";
  addrinfo wanted{}, *found = nullptr;
  wanted.ai_socktype = SOCK_DGRAM;
  if (getaddrinfo(host.c_str(), std::to_string(port).c_str(), &wanted, &found) != 0) return "";
  const int fd = socket(found->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  sockaddr_storage own{};
  socklen_t size = sizeof own;
  const bool known = fd >= 0 && connect(fd, found->ai_addr, found->ai_addrlen) == 0 &&
                     getsockname(fd, reinterpret_cast<sockaddr*>(&own), &size) == 0;
  if (fd >= 0) close(fd);
  freeaddrinfo(found);
  return known ? address_text(reinterpret_cast<sockaddr*>(&own)) : "";
}

}  // namespace xce::net
