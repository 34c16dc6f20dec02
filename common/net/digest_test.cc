#include "common/net/digest.h"

#include <gtest/gtest.h>
#include <openssl/crypto.h>
#include <openssl/sha.h>
#include <unistd.h>

#include <cstdlib>
#include <string>

namespace xce::net {
namespace {

// A client can derive a request's ID from a key before it connects.
TEST(Digest, ExitLeavesOpenSslToTheDetachedThreads) {
  const auto leave = [] {
    digest128("key");
    exit(OPENSSL_atexit([] { _exit(1); }) == 1 ? 0 : 2);
  };
  EXPECT_EXIT(leave(), ::testing::ExitedWithCode(0), "");
}

// Stored jobs have digests that earlier releases computed with OpenSSL.
TEST(Digest, IsTheBeginningOfOpenSslsSha256) {
  std::string bytes;
  while (bytes.size() < 40'000) {
    const auto digest = digest128(bytes);
    unsigned char hash[SHA256_DIGEST_LENGTH];
    SHA256(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(), hash);
    for (size_t i = 0; i < 16; ++i)
      ASSERT_EQ(digest[i / 8] >> (56 - 8 * (i % 8)) & 0xff, hash[i]) << bytes.size() << " bytes";
    for (size_t more = bytes.size() < 300 ? 1 : 4001; more > 0; --more)
      bytes += static_cast<char>(bytes.size() * 37);
  }
}

}  // namespace
}  // namespace xce::net
