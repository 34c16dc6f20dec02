// Recognizes loopback addresses and names without resolving anything. PURE.
#ifndef XCE_COMMON_BASE_LOOPBACK_H_
#define XCE_COMMON_BASE_LOOPBACK_H_

#include <string>

#include "absl/strings/match.h"

namespace xce {

// Whether `text` is a numeric loopback address.
inline bool is_loopback_address(const std::string& text) {
  return text == "::1" || (absl::StartsWith(text, "127.") &&
                           text.find_first_not_of("0123456789.") == std::string::npos);
}

// Whether `host` means loopback on every machine. A machine's own name does not, even if it
// resolves to 127.0.1.1 there.
inline bool means_loopback(const std::string& host) {
  return is_loopback_address(host) || absl::EqualsIgnoreCase(host, "localhost") ||
         host == "localhost.localdomain" || host == "ip6-localhost" ||
         absl::EndsWith(host, ".localhost");
}

}  // namespace xce

#endif  // XCE_COMMON_BASE_LOOPBACK_H_
