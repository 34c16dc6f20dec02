#include "common/net/digest.h"

#include <openssl/sha.h>

#include "common/net/openssl_exit.h"

namespace xce::net {

std::array<uint64_t, 2> digest128(std::string_view bytes) {
  disable_openssl_cleanup();
  // Unlike SHA256(), these start no provider, which would delay every sbatch without TLS.
  std::array<uint8_t, SHA256_DIGEST_LENGTH> hash{};
  SHA256_CTX context;
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
  SHA256_Init(&context);
  SHA256_Update(&context, bytes.data(), bytes.size());
  SHA256_Final(hash.data(), &context);
#pragma GCC diagnostic pop
  std::array<uint64_t, 2> out{};
  for (size_t i = 0; i < 16; ++i) out[i / 8] = out[i / 8] << 8 | hash[i];
  return out;
}

}  // namespace xce::net
