#include "frontend/session/token_key.h"

#include <gtest/gtest.h>

#include <fstream>
#include <string>

#include "absl/strings/escaping.h"

namespace xce::cli {
namespace {

TEST(TokenKey, HasTheSameSecretAsInTheApiServer) {
  std::ifstream examples("apiserver/auth/secrets.txt");
  int count = 0;
  for (std::string name, file, secret; examples >> name >> file >> secret; ++count) {
    EXPECT_EQ(absl::BytesToHexString(signing_secret(absl::HexStringToBytes(file))), secret) << name;
  }
  EXPECT_GT(count, 0);
}

}  // namespace
}  // namespace xce::cli
