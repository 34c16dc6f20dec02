// SHA-256 (FIPS 180-4) without OpenSSL, whose start takes two milliseconds. Pure.
#ifndef XCE_COMMON_NET_SHA256_H_
#define XCE_COMMON_NET_SHA256_H_

#include <array>
#include <cstdint>
#include <string_view>

namespace xce::net {

// Several times slower per byte than OpenSSL's, so use it only for short inputs.
std::array<uint8_t, 32> portable_sha256(std::string_view bytes);

}  // namespace xce::net

#endif  // XCE_COMMON_NET_SHA256_H_
