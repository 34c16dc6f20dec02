#include "submission/inheritance/local_variables.h"

#include <gtest/gtest.h>

namespace xce {
namespace {

TEST(LocalVariables, KeepsOnlyThoseThatAnotherMachineCanUse) {
  std::vector<std::string> env = {"PATH=/opt/bin", "RATE=0.1",        "XDG_RUNTIME_DIR=/run/user/1",
                                  "HOMEWORK=yes",  "HTTPS_PROXY=p:1", "HOME=/home/me"};
  drop_local_variables(&env);
  EXPECT_EQ(env, (std::vector<std::string>{"RATE=0.1", "HOMEWORK=yes"}));
}

}  // namespace
}  // namespace xce
