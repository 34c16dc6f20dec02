// Where a controller listens. PURE.
#ifndef XCE_LIBXCE_FAILOVER_ADDRESS_H_
#define XCE_LIBXCE_FAILOVER_ADDRESS_H_

#include <cstdint>
#include <string>

#include "common/base/host_port.h"

namespace xce::client {

struct Address {
  std::string host;
  uint16_t port = 0;
  friend bool operator==(const Address& a, const Address& b) {
    return a.host == b.host && a.port == b.port;
  }
};

inline std::string to_string(const Address& address) {
  return address_text(address.host, address.port);
}

}  // namespace xce::client

#endif  // XCE_LIBXCE_FAILOVER_ADDRESS_H_
