#include "worker/agent/job_tmp.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <thread>

namespace xce::worker {
namespace {

class JobTmpTest : public ::testing::Test {
 protected:
  static std::string new_directory() {
    std::string pattern = ::testing::TempDir() + "/job_tmp.XXXXXX";
    return mkdtemp(pattern.data());
  }
  bool becomes_empty() const {
    const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(20);
    for (; std::chrono::steady_clock::now() < end;
         std::this_thread::sleep_for(std::chrono::milliseconds(2)))
      if (std::filesystem::is_empty(parent_) && std::filesystem::is_empty(links_)) return true;
    return false;
  }

  const std::string parent_ = new_directory(), links_ = new_directory() + "/tmp";
  JobTmp tmp_{parent_, links_};
};

TEST_F(JobTmpTest, IsSharedOnlyWithinAnAttempt) {
  const std::string first = *tmp_.create({{17, 1}}, {});
  EXPECT_EQ(std::filesystem::status(first).permissions(), std::filesystem::perms::owner_all);
  EXPECT_EQ(*tmp_.create({{17, 1}}, {}), first);
  EXPECT_NE(*tmp_.create({{17, 2}}, {}), first);
}

TEST_F(JobTmpTest, IsRemovedWithItsFilesAfterARestart) {
  const std::string directory = *tmp_.create({{17, 1}, /*script_is_elsewhere=*/true}, {});
  std::filesystem::create_directory(directory + "/cache");
  std::ofstream(directory + "/cache/file") << "x";
  std::filesystem::permissions(directory + "/cache", std::filesystem::perms::owner_read);
  JobTmp restarted(parent_, links_);
  ASSERT_EQ(restarted.scan().size(), 1U);
  EXPECT_TRUE(restarted.scan().front().script_is_elsewhere);
  restarted.remove({17, 1});
  EXPECT_TRUE(becomes_empty());
}

TEST_F(JobTmpTest, DoesNotFollowALinkThatReplacedIt) {
  const std::string directory = *tmp_.create({{17, 1}}, {}), other = new_directory();
  std::ofstream(other + "/file") << "x";
  std::filesystem::remove(directory);
  std::filesystem::create_directory_symlink(other, directory);
  EXPECT_NE(*tmp_.create({{17, 1}}, {}), directory);
  tmp_.remove({17, 1});
  EXPECT_TRUE(std::filesystem::exists(other + "/file"));
}

}  // namespace
}  // namespace xce::worker
