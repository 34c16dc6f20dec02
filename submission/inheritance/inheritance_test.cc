#include "submission/inheritance/inheritance.h"

#include <gtest/gtest.h>
#include <sys/stat.h>

#include <cstdlib>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "model/codes/coded_status.h"
#include "submission/inheritance/default_variables.h"

namespace xce {
namespace {

TEST(Inheritance, HasTheUmaskAndTheLimitsOfTheProcess) {
  const mode_t before = umask(027);
  const absl::StatusOr<Inheritance> own = own_inheritance();
  EXPECT_EQ(umask(before), 027U);
  ASSERT_TRUE(own.ok()) << own.status();
  EXPECT_EQ(own->umask, 027);
  EXPECT_NE(own->limits.find("STACK="), std::string::npos);
  EXPECT_EQ(own->directory, std::filesystem::current_path());
}

TEST(Inheritance, LetsAJobAskForTheDefaultThatItsSubmitterHas) {
  setenv("THREADS", "1", 1);
  setenv("XCE_DEFAULT_OF_THREADS", "1", 1);
  const absl::StatusOr<Inheritance> own = own_inheritance();
  unsetenv("THREADS");
  unsetenv("XCE_DEFAULT_OF_THREADS");
  ASSERT_TRUE(own.ok()) << own.status();
  EXPECT_FALSE(has_variable(own->environment, "THREADS"));
  std::vector<std::string> env = own->environment;
  env.emplace_back("THREADS=1");
  drop_inherited_defaults(&env);
  EXPECT_TRUE(has_variable(env, "THREADS"));
}

TEST(Inheritance, FailsInADeletedDirectory) {
  const std::filesystem::path before = std::filesystem::current_path();
  const std::string gone = testing::TempDir() + "/gone";
  std::filesystem::create_directory(gone);
  std::filesystem::current_path(gone);
  std::filesystem::remove(gone);
  const absl::Status status = own_inheritance().status();
  std::filesystem::current_path(before);
  EXPECT_EQ(coded_text_of(status).code(), "current_directory_gone");
}

TEST(Inheritance, FillsInOnlyWhatTheJobLacks) {
  JobSpec job;
  job.work_dir = "run";
  job.body =
      std::make_shared<const JobBody>(JobBody{"", {"true"}, std::vector<std::string>{"B=3"}});
  inherit({"/here", {"A=1", "B=2"}, 077, "CORE=0,MEMLOCK=65536,STACK=8388608"}, &job);
  EXPECT_EQ(job.work_dir, "/here/run");
  EXPECT_EQ(job.body->env.list(), (std::vector<std::string>{"A=1", "B=3"}));
  EXPECT_EQ(job.umask, kUmaskGiven | 077);
  EXPECT_EQ(job.options->resource_limits, "CORE=0,STACK=8388608");
}

}  // namespace
}  // namespace xce
