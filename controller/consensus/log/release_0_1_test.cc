#include "controller/consensus/log/release_0_1.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

#include "controller/consensus/log/data_dir.h"

namespace xce::consensus {
namespace {

class MemberTag01 : public ::testing::Test {
 protected:
  MemberTag01() { EXPECT_NE(::mkdtemp(dir_.data()), nullptr); }
  ~MemberTag01() override { std::filesystem::remove_all(dir_); }

  FileSystem* const fs_ = posix_file_system();
  std::string dir_ = ::testing::TempDir() + "tag.XXXXXX";
};

TEST_F(MemberTag01, AnOldDirectoryKeepsTheTagOfItsFirstStart) {
  EXPECT_EQ(tag_from_0_1(fs_, dir_, 77).value(), 77u);
  ASSERT_TRUE(mark_as_newer_than_0_1(fs_, dir_).ok());
  EXPECT_EQ(tag_from_0_1(fs_, dir_, 99).value(), 77u);
}

TEST_F(MemberTag01, ANewDirectoryNeverAdoptsATag) {
  ASSERT_TRUE(DataDir::open(fs_, dir_, 2, "", 1 << 16).ok());
  EXPECT_EQ(tag_from_0_1(fs_, dir_, 77).value(), 0u);
}

TEST_F(MemberTag01, RefusesADamagedFile) {
  std::ofstream(dir_ + "/member-tag") << "7x\n";
  EXPECT_TRUE(absl::IsDataLoss(tag_from_0_1(fs_, dir_, 77).status()));
}

}  // namespace
}  // namespace xce::consensus
