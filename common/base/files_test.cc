#include "common/base/files.h"

#include <fstream>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace xce {
namespace {

using ::testing::HasSubstr;

std::string file_with(const std::string& contents) {
  std::string path = ::testing::TempDir() + "/whole_file";
  std::ofstream(path, std::ios::binary) << contents;
  return path;
}

TEST(ReadWholeFile, ReturnsEveryByteUpToTheLimit) {
  for (const size_t size : {0, 1, 16384, 50001}) {
    std::string contents(size, '\0');
    for (size_t i = 0; i < size; ++i) contents[i] = static_cast<char>(i * 7);
    EXPECT_EQ(read_whole_file(file_with(contents), size).value_or("error"), contents);
  }
}

TEST(ReadWholeFile, RefusesOneByteOverTheLimit) {
  const absl::Status status = read_whole_file(file_with("12345"), 4).status();
  EXPECT_TRUE(absl::IsOutOfRange(status)) << status;
  EXPECT_THAT(std::string(status.message()), HasSubstr("whole_file: it is larger than 4 bytes"));
}

TEST(ReadWholeFile, RefusesAnEndlessFile) {
  EXPECT_TRUE(absl::IsOutOfRange(read_whole_file("/dev/zero", 100000).status()));
}

TEST(ReadWholeFile, ReadsAFileThatReportsSizeZero) {
  EXPECT_THAT(read_whole_file("/proc/self/status", 1 << 16).value_or(""), HasSubstr("Pid:"));
}

TEST(ReadWholeFile, NamesThePathAndTheCause) {
  EXPECT_EQ(read_whole_file("/no/such/file", 1).status(),
            absl::NotFoundError("cannot read /no/such/file: No such file or directory"));
  EXPECT_EQ(read_whole_file("/", 1).status(),
            absl::FailedPreconditionError("cannot read /: Is a directory"));
}

}  // namespace
}  // namespace xce
