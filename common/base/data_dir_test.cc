#include "common/base/data_dir.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <fstream>

namespace xce {
namespace {

using ::testing::HasSubstr;

DataDirKind any(mode_t mode) { return fixed_data_dir(mode, "--data-dir"); }

class DataDirTest : public ::testing::Test {
 protected:
  void SetUp() override {
    const char* base = std::getenv("TEST_TMPDIR");
    std::string pattern = std::string(base == nullptr ? "/tmp" : base) + "/datadir.XXXXXX";
    ASSERT_NE(mkdtemp(pattern.data()), nullptr);
    dir_ = pattern;
  }
  static mode_t mode_of(const std::string& path) {
    struct stat st;
    return stat(path.c_str(), &st) == 0 ? st.st_mode & 07777 : 0;
  }
  std::string dir_;
};

TEST_F(DataDirTest, MakesWhatIsMissing) {
  EXPECT_EQ(make_data_dir(dir_ + "/a/b/c", any(0700)), "");
  EXPECT_EQ(mode_of(dir_ + "/a/b/c"), 0700u);
  EXPECT_EQ(make_data_dir(dir_ + "/a/b/c/", any(0700)), "") << "and takes what is there";
}

TEST_F(DataDirTest, RefusesWhatOthersCanChangeOrReplace) {
  mkdir((dir_ + "/open").c_str(), 0700);
  chmod((dir_ + "/open").c_str(), 0777);
  EXPECT_THAT(make_data_dir(dir_ + "/open/mine", any(0700)),
              HasSubstr("/open is writable by every"));
  EXPECT_EQ(mode_of(dir_ + "/open/mine"), 0u) << "it is not created";
  chmod((dir_ + "/open").c_str(), 01777);  // as /tmp: what is ours there stays ours
  EXPECT_EQ(make_data_dir(dir_ + "/open/mine", any(0700)), "");
}

TEST_F(DataDirTest, RefusesWhatAnotherUserMadeBefore) {
  mkdir((dir_ + "/theirs").c_str(), 0755);
  if (chown((dir_ + "/theirs").c_str(), 12345, 12345) != 0)
    GTEST_SKIP() << "there is one user only";
  EXPECT_THAT(make_data_dir(dir_ + "/theirs/mine", any(0700)),
              HasSubstr("belongs to another user"));
  ASSERT_EQ(symlink("/", (dir_ + "/link").c_str()), 0);
  ASSERT_EQ(lchown((dir_ + "/link").c_str(), 12345, 12345), 0);
  EXPECT_THAT(make_data_dir(dir_ + "/link" + dir_, any(0700)),
              HasSubstr("belongs to another user"));
}

TEST_F(DataDirTest, LeavesTheTemporaryDirectoryOpen) {
  chmod(dir_.c_str(), 01777);
  const char* const before = std::getenv("TMPDIR");
  const std::string usual = before == nullptr ? "/tmp" : before;
  setenv("TMPDIR", dir_.c_str(), 1);
  EXPECT_THAT(make_data_dir(dir_ + "/.", any(0755)), HasSubstr("all users share it"));
  setenv("TMPDIR", usual.c_str(), 1);
  EXPECT_EQ(mode_of(dir_), 01777u);
  EXPECT_EQ(make_data_dir(dir_, any(0755)), "") << "a new tmpfs has this mode too";
}

TEST_F(DataDirTest, ClosesWhatOthersCanReadWhereNobodyMay) {
  mkdir((dir_ + "/mount").c_str(), 0755);
  chmod((dir_ + "/mount").c_str(), 0755);
  EXPECT_EQ(make_data_dir(dir_ + "/mount", any(0755)), "");
  EXPECT_EQ(mode_of(dir_ + "/mount"), 0755u);
  EXPECT_EQ(make_data_dir(dir_ + "/mount", any(0700)), "");
  EXPECT_EQ(mode_of(dir_ + "/mount"), 0700u);
}

TEST_F(DataDirTest, ChangesNoDirectoryThatIsInOtherUse) {
  const DataDirKind kind{"ours", "--data-dir", 0700, {{"lock", "old-*"}}, {"lock"}, {}};
  std::ofstream(dir_ + "/old-thesis").put('x');
  chmod(dir_.c_str(), 0755);
  EXPECT_THAT(make_data_dir(dir_, kind), HasSubstr("(it contains old-thesis), and is not ours"));
  EXPECT_EQ(mode_of(dir_), 0755u);
  std::ofstream(dir_ + "/lock").put('x');
  EXPECT_EQ(make_data_dir(dir_, kind), "");
  EXPECT_EQ(mode_of(dir_), 0700u);
}

TEST_F(DataDirTest, SharesADirectoryWithoutChangingItsMode) {
  const DataDirKind kind{"ours", "--run", 0700, {{"lock", "pki"}}, {}, {"lock", "pki"}};
  std::ofstream(dir_ + "/log").put('x');
  chmod(dir_.c_str(), 0755);
  EXPECT_EQ(make_data_dir(dir_, kind), "");
  std::ofstream(dir_ + "/pki").put('x');
  EXPECT_THAT(make_data_dir(dir_, kind), HasSubstr("it contains pki"));
  std::ofstream(dir_ + "/lock").put('x');
  EXPECT_EQ(make_data_dir(dir_, kind), "");
  EXPECT_EQ(mode_of(dir_), 0755u);
  chmod(dir_.c_str(), 01777);
  EXPECT_THAT(make_data_dir(dir_, kind), HasSubstr("other users can write to it"));
}

}  // namespace
}  // namespace xce
