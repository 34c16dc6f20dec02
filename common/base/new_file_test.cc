#include "common/base/new_file.h"

#include <gtest/gtest.h>
#include <sys/stat.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>

namespace xce {
namespace {

class NewFileTest : public testing::Test {
 protected:
  NewFileTest() {
    const char* base = std::getenv("TEST_TMPDIR");
    std::string pattern = std::string(base == nullptr ? "/tmp" : base) + "/new_file.XXXXXX";
    dir_ = mkdtemp(pattern.data());
    path_ = dir_ + "/file";
  }
  ~NewFileTest() override { std::filesystem::remove_all(dir_); }
  std::string text() const {
    std::ifstream in(path_);
    return std::string(std::istreambuf_iterator<char>(in), {});
  }
  size_t files() const {
    const std::filesystem::directory_iterator all(dir_);
    return static_cast<size_t>(std::distance(begin(all), end(all)));
  }

  std::string dir_, path_;
};

TEST_F(NewFileTest, TakesThePlaceOfTheOldOneWhenItIsWhole) {
  ASSERT_TRUE(write_new_file(path_, "old", 0600).ok());
  {
    NewFile file(path_, 0644);
    ASSERT_TRUE(file.begin().ok());
    ASSERT_TRUE(file.write("what a failed attempt left").ok());
    ASSERT_TRUE(file.begin().ok());
    ASSERT_TRUE(file.write("ne").ok());
    ASSERT_TRUE(file.write("w").ok());
    EXPECT_EQ(text(), "old");
    ASSERT_TRUE(file.finish().ok());
  }
  EXPECT_EQ(text(), "new");
  EXPECT_EQ(files(), 1u);
}

TEST_F(NewFileTest, LeavesNothingWhenItIsNotFinished) {
  {
    NewFile file(path_, 0644);
    ASSERT_TRUE(file.begin().ok());
    ASSERT_TRUE(file.write("half").ok());
  }
  EXPECT_EQ(files(), 0u);
}

TEST_F(NewFileTest, HasItsModeWhateverTheUmask) {
  const mode_t before = umask(0077);
  EXPECT_TRUE(write_new_file(path_, "", 0644).ok());
  umask(before);
  struct stat st;
  ASSERT_EQ(stat(path_.c_str(), &st), 0);
  EXPECT_EQ(st.st_mode & 0777, 0644u);
}

TEST_F(NewFileTest, AnErrorNamesTheFile) {
  const absl::Status status = write_new_file(dir_ + "/none/file", "x", 0600);
  EXPECT_TRUE(absl::IsFailedPrecondition(status));
  EXPECT_NE(std::string(status.message()).find("/none/file: No such"), std::string::npos) << status;
}

}  // namespace
}  // namespace xce
