#include "common/net/digest.h"

#include <openssl/sha.h>

#include "common/net/openssl_exit.h"
#include "common/net/sha256.h"

namespace xce::net {

std::array<uint64_t, 2> digest128(std::string_view bytes) {
  disable_openssl_cleanup();
  // Every sbatch hashes its job, and needs OpenSSL for nothing else unless it uses TLS.
  constexpr size_t kMaxPortableBytes = 32 << 10;
  std::array<uint8_t, SHA256_DIGEST_LENGTH> hash{};
  if (bytes.size() <= kMaxPortableBytes)
    hash = portable_sha256(bytes);
  else
    SHA256(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(), hash.data());
  std::array<uint64_t, 2> out{};
  for (size_t i = 0; i < 16; ++i) out[i / 8] = out[i / 8] << 8 | hash[i];
  return out;
}

}  // namespace xce::net
