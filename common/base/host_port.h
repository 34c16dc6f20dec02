// Where something listens, as text: "host:port", and "[address]:port" for an IPv6 address. PURE.
#ifndef XCE_COMMON_BASE_HOST_PORT_H_
#define XCE_COMMON_BASE_HOST_PORT_H_

#include <cstdint>
#include <string>
#include <string_view>

namespace xce {

std::string address_text(std::string_view host, uint16_t port);

// False: it is no such text, and nothing is changed. Port 0 is one. An IPv6 address without
// brackets is read as well: the log of release 0.2 has them.
bool parse_host_port(std::string_view text, std::string* host, uint16_t* port);

}  // namespace xce

#endif  // XCE_COMMON_BASE_HOST_PORT_H_
