#include "submission/inheritance/default_variables.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace xce {
namespace {

std::vector<std::string> launched_with(std::vector<std::string> env, const std::string& threads) {
  drop_inherited_defaults(&env);
  set_default("THREADS", threads, &env);
  return env;
}

TEST(DefaultVariables, AreNotPassedOnToAnotherJob) {
  EXPECT_EQ(launched_with(launched_with({"A=1"}, "1"), "8"), launched_with({"A=1"}, "8"));
  EXPECT_EQ(launched_with({"THREADS="}, "8").front(), "THREADS=8");
}

TEST(DefaultVariables, YieldToTheUsersValue) {
  const std::vector<std::string> own = {"THREADS=3"};
  EXPECT_EQ(launched_with(own, "8"), own);
  std::vector<std::string> changed = launched_with({}, "1");
  changed.front() = own.front();
  EXPECT_EQ(launched_with(changed, "8"), own);
}

}  // namespace
}  // namespace xce
