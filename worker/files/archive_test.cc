#include "worker/files/archive.h"

#include <archive.h>
#include <archive_entry.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/base/files.h"
#include "worker/files/progress_bar.h"

namespace xce::files {
namespace {

namespace fs = std::filesystem;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

struct Member {
  std::string path;
  mode_t type = AE_IFREG;
  std::string link;  // of a regular file: a hard link
};

std::string archive_of(const std::vector<Member>& members) {
  std::string bytes(1 << 16, '\0');
  size_t size = 0;
  archive* const out = archive_write_new();
  archive_write_set_format_gnutar(out);
  archive_write_open_memory(out, bytes.data(), bytes.size(), &size);
  for (const Member& member : members) {
    archive_entry* const entry = archive_entry_new();
    archive_entry_set_pathname(entry, member.path.c_str());
    archive_entry_set_mode(entry, member.type | 04755);
    if (member.type == AE_IFLNK) archive_entry_set_symlink(entry, member.link.c_str());
    if (member.type == AE_IFREG && !member.link.empty())
      archive_entry_set_hardlink(entry, member.link.c_str());
    EXPECT_EQ(archive_write_header(out, entry), ARCHIVE_OK);
    archive_entry_free(entry);
  }
  archive_write_free(out);
  return bytes.substr(0, size);
}

class Archive : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_NE(mkdtemp(top_.data()), nullptr);
    for (const char* name : {"/from", "/to", "/outside"}) fs::create_directory(top_ + name);
  }
  void TearDown() override {
    fs::current_path(before_);
    fs::remove_all(top_);
  }

  std::string path(const std::string& name) const { return top_ + "/" + name; }
  std::string content(const std::string& name) const {
    return read_whole_file(path(name), 1 << 20).value_or("(none)");
  }
  std::set<std::string> listed(const std::string& name) const {
    std::set<std::string> names;
    for (const auto& entry : fs::recursive_directory_iterator(path(name)))
      names.insert(entry.path().lexically_relative(path(name)));
    return names;
  }
  std::string packed(const std::string& name) const {
    std::string bytes;
    EXPECT_TRUE(pack({path(name)}, [&bytes](std::string_view piece) {
                  bytes.append(piece);
                  return absl::OkStatus();
                }).ok());
    return bytes;
  }
  absl::Status unpacked(std::string_view bytes, const std::string& target, const char* name,
                        bool is_new = false) const {
    return unpack(path(target), is_new, name, [&bytes] { return std::exchange(bytes, {}); });
  }

 private:
  const fs::path before_ = fs::current_path();
  std::string top_ = ::testing::TempDir() + "/archive-XXXXXX";
};

TEST_F(Archive, CopiesLikeCp) {
  const std::string odd = std::string(200, 'n') + "\xff\n";
  std::ofstream(path("from/" + odd)) << "text";
  fs::create_symlink("/nowhere", path("from/link"));
  ASSERT_TRUE(unpacked(packed("from"), "to", "from").ok());
  ASSERT_TRUE(unpacked(packed("from"), "renamed", "from").ok());
  ASSERT_TRUE(unpacked(packed("from/."), "content", ".").ok());
  ASSERT_TRUE(unpacked(packed("from/"), "made/", "from").ok());
  for (const std::string copy : {"to/from/", "renamed/", "content/", "made/from/"}) {
    EXPECT_EQ(content(copy + odd), "text") << copy;
    EXPECT_EQ(fs::read_symlink(path(copy + "link")), "/nowhere");
  }
}

TEST_F(Archive, NoEntryLeavesTheTarget) {
  std::ofstream(path("secret")) << "secret";
  const std::vector<std::vector<Member>> archives = {
      {{"../outside/a"}},
      {{"d/../../outside/a"}},
      {{path("outside/a")}},
      {{"d", AE_IFLNK, path("outside")}, {"d/a"}},
      {{"d", AE_IFLNK, "../outside"}, {"d/e", AE_IFDIR}},
      {{"d", AE_IFLNK, "../outside"}, {"d/e/", AE_IFDIR}, {"d/e/a"}},
      {{"d", AE_IFREG, path("secret")}},
      {{"d", AE_IFIFO}}};
  for (const auto& members : archives) {
    for (const char* name : {"d", ".", "*"})
      EXPECT_FALSE(unpacked(archive_of(members), "to", name).ok()) << members.back().path;
    EXPECT_THAT(listed("outside"), IsEmpty());
    EXPECT_EQ(fs::hard_link_count(path("secret")), 1);
    fs::remove_all(path("to/d"));
  }
}

TEST_F(Archive, TakesOnlyWhatWasAskedForAndNoSetuidBit) {
  EXPECT_FALSE(unpacked(archive_of({{"a.csv"}, {".bashrc"}}), "to", "*").ok());
  EXPECT_FALSE(unpacked(archive_of({{"b.txt"}}), "to", "*.csv").ok());
  EXPECT_THAT(listed("to"), ElementsAre("a.csv"));
  EXPECT_EQ(fs::status(path("to/a.csv")).permissions() & fs::perms::set_uid, fs::perms::none);
}

TEST_F(Archive, WritesThroughANamedLinkAndReplacesNoSpecialFile) {
  std::ofstream(path("from/a")) << "new";
  std::ofstream(path("to/a")) << "old";
  fs::create_symlink("to/a", path("link"));
  EXPECT_TRUE(unpacked(packed("from/a"), "link", "a").ok());
  EXPECT_EQ(content("to/a"), "new");
  ASSERT_EQ(mkfifo(path("fifo").c_str(), 0600), 0);
  EXPECT_FALSE(unpacked(packed("from/a"), "fifo", "a").ok());
  EXPECT_TRUE(fs::is_fifo(path("fifo")));
}

TEST_F(Archive, InterruptedCopyKeepsTheOldFile) {
  std::ofstream(path("from/a")) << std::string(100'000, 'n');
  std::ofstream(path("to/a")) << "old";
  EXPECT_FALSE(unpacked(packed("from/a").substr(0, 50'000), "to", "a").ok());
  EXPECT_THAT(listed("to"), ElementsAre("a"));
  EXPECT_EQ(content("to/a"), "old");
}

TEST_F(Archive, ASecondTryDoesNotNestTheCopyInTheFirst) {
  std::ofstream(path("from/a")) << std::string(100'000, 'n');
  EXPECT_FALSE(unpacked(packed("from").substr(0, 50'000), "new", "from", /*is_new=*/true).ok());
  EXPECT_TRUE(unpacked(packed("from"), "new", "from", /*is_new=*/true).ok());
  EXPECT_THAT(listed("new"), ElementsAre("a"));
}

TEST_F(Archive, APrivateFileStaysPrivate) {
  std::ofstream(path("to/a")) << "old";
  ASSERT_EQ(chmod(path("to/a").c_str(), 0600), 0);
  ASSERT_TRUE(unpacked(archive_of({{"a"}}), "to", "a").ok());
  EXPECT_EQ(fs::status(path("to/a")).permissions(), fs::perms::owner_all);
}

TEST(ProgressLine, FitsTheTerminal) {
  EXPECT_EQ(progress_line("a", 2048, 4096, 0.999, 80),
            "a [##########----------]  50% 2.0 KiB 2.0 KiB/s");
  EXPECT_EQ(progress_line(std::string(100, 'a'), 5, 0, 0, 60).size(), 59);
}

}  // namespace
}  // namespace xce::files
