// The numeric addresses at which other machines can reach this one. Thread: any.
#ifndef XCE_COMMON_NET_OWN_ADDRESS_H_
#define XCE_COMMON_NET_OWN_ADDRESS_H_

#include <sys/socket.h>

#include <string>

namespace xce::net {

// Empty for an address that other machines cannot use.
std::string address_text(const sockaddr* address);

// The source address of packets to "host:port", or "". It may look the name up, but sends nothing
// to that host.
std::string own_address(const std::string& towards);

}  // namespace xce::net

#endif  // XCE_COMMON_NET_OWN_ADDRESS_H_
