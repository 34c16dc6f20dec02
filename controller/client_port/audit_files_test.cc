// How the audit log's files keep to the room on their disk.
#include "controller/client_port/audit_files.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <string>

#include "absl/strings/str_cat.h"

namespace xce::service {
namespace {

class AuditRoom : public testing::Test {
 protected:
  static constexpr uint64_t kFileBytes = 10'000;

  AuditRoom() {
    std::filesystem::create_directories(directory_);
    AuditPosition last;
    int64_t latest_ms = 0;
    EXPECT_TRUE(files_.open(&last, &latest_ms).ok());
  }
  ~AuditRoom() override { std::filesystem::remove_all(directory_); }

  void write(uint64_t bytes) {
    for (uint64_t written = 0; written < bytes;) {
      const std::string line = checkpoint_line(++index_, 1000);
      ASSERT_TRUE(files_.append(line).ok());
      written += line.size();
    }
  }
  uint64_t bytes_on_disk() const {
    uint64_t bytes = 0;
    for (const auto& file : std::filesystem::directory_iterator(directory_))
      bytes += file.file_size();
    return bytes;
  }

  const std::string directory_ = absl::StrCat(testing::TempDir(), "/audit_room");
  AuditFiles files_{directory_ + "/audit.jsonl", kFileBytes, 10};
  Index index_ = 0;
};

TEST_F(AuditRoom, ASmallDiskGetsSmallerFiles) {
  files_.set_room(2 * kFileBytes, /*may_grow=*/true);
  write(10 * kFileBytes);
  EXPECT_LE(bytes_on_disk(), 2 * kFileBytes);
}

TEST_F(AuditRoom, OnAFullDiskNewLinesReplaceTheOldest) {
  write(4 * kFileBytes);
  const uint64_t before = bytes_on_disk();
  files_.set_room(UINT64_MAX, /*may_grow=*/false);
  write(5 * kFileBytes);
  EXPECT_LE(bytes_on_disk(), before);
  EXPECT_GE(bytes_on_disk(), before - kFileBytes);
  files_.set_room(UINT64_MAX, /*may_grow=*/true);
  write(2 * kFileBytes);
  EXPECT_GT(bytes_on_disk(), before);
}

TEST_F(AuditRoom, ACrashWhileLinesAreKeptRepeatsNone) {
  const auto line = [](const char* user, int index) {
    return absl::StrCat(R"({"time":"2027-01-01T00:00:00.000Z","index":)", index, R"(,"user":")",
                        user, R"(","what":"submit"})", "\n");
  };
  const std::string path = directory_ + "/crashed.jsonl";
  std::ofstream(path + ".kept") << line("ann", 1) << line("ann", 2);
  std::ofstream(path + ".1") << line("ann", 2) << line("bob", 3) << line("ann", 4);
  std::ofstream(path) << line("bob", 5);

  for (int start = 0; start < 2; ++start) {
    AuditFiles files(path, kFileBytes, 2);
    AuditPosition last;
    int64_t latest_ms = 0;
    ASSERT_TRUE(files.open(&last, &latest_ms).ok());
    EXPECT_EQ(files.search({}, "").lines,
              line("ann", 1) + line("ann", 2) + line("ann", 4) + line("bob", 5));
  }
}

}  // namespace
}  // namespace xce::service
