#include "common/net/digest.h"

#include <gtest/gtest.h>
#include <openssl/crypto.h>
#include <unistd.h>

#include <cstdlib>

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

}  // namespace
}  // namespace xce::net
