#include "frontend/launch/task_output.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <fstream>
#include <sstream>

namespace xce::cli {
namespace {

std::string content(const std::string& path) {
  std::stringstream out;
  out << std::ifstream(path).rdbuf();
  return out.str();
}

TEST(TaskOutput, NamesOfFilesHaveTheirParts) {
  const NameParts parts = {{'t', "7"}, {'N', "n1"}, {'j', "17"}};
  EXPECT_EQ(file_name("out", parts), "out");
  EXPECT_EQ(file_name("%j/%N-%4t.%%t", parts), "17/n1-0007.%t");
  EXPECT_EQ(file_name("%4N%z%", parts), "n1%z%");
  EXPECT_EQ(file_name("%99999999999999999999t", parts), "0000000007");
}

TEST(TaskOutput, EachTaskHasItsFileAndOldOnesAreEmptied) {
  const std::string dir = testing::TempDir() + "/";
  std::ofstream(dir + "t0") << "old";
  std::ofstream(dir + "both") << "old";
  const auto path_of = [&](uint32_t rank, uint32_t stream) {
    return dir + (stream == 2 ? "both" : "t" + std::to_string(rank));
  };
  {
    TaskOutput output(2, stream::LineMode::kUnbuffered, false, path_of);
    output.open(0);
    output.take(1, 1, "one");
    output.take(0, 2, "a");
    output.take(1, 2, "b");
    EXPECT_TRUE(output.empty() && output.status().ok());
  }
  EXPECT_EQ(content(dir + "t0"), "");
  EXPECT_EQ(content(dir + "t1"), "one");
  EXPECT_EQ(content(dir + "both"), "ab");
  TaskOutput(2, stream::LineMode::kUnbuffered, true, path_of).take(0, 2, "c");
  EXPECT_EQ(content(dir + "both"), "abc");
}

TEST(TaskOutput, ALabelledLineIsWholeAtTheEndOfItsTask) {
  const std::string path = testing::TempDir() + "/labelled";
  TaskOutput output(11, stream::LineMode::kLabeled, false,
                    [&](uint32_t, uint32_t) { return path; });
  output.take(3, 1, "no ");
  output.take(10, 1, "line\n");
  output.take(3, 1, "end");
  output.ended(3);
  EXPECT_EQ(content(path), "10: line\n03: no end\n");
}

TEST(TaskOutput, TwoStreamsInOnePipeKeepTheirLinesWhole) {
  int ends[2];
  ASSERT_EQ(pipe(ends), 0);
  TaskOutput output(2, stream::LineMode::kWhole, false, [&](uint32_t, uint32_t stream) {
    return (stream == 1 ? "/proc/self/fd/" : "/proc/self/./fd/") + std::to_string(ends[1]);
  });
  for (const uint32_t stream : {1U, 2U}) {
    std::string text;
    for (int i = 0; i < 2000; ++i) text += std::string(99, stream == 1 ? 'o' : 'e') + "\n";
    output.take(0, stream, text);
  }
  std::string all, piece(4096, '\0');
  while (all.size() < 400'000) {
    const ssize_t n = read(ends[0], piece.data(), piece.size());
    ASSERT_GT(n, 0);
    all.append(piece, 0, n);
    stream::Turn turn;
    output.join(&turn);
    turn.until(0);
    turn.run();
  }
  for (size_t at = 0; at < all.size(); at += 100)
    ASSERT_EQ(all.substr(at, 100), std::string(99, all[at]) + "\n");
  close(ends[0]);
  close(ends[1]);
}

TEST(TaskOutput, AFileThatCannotBeMadeIsTold) {
  TaskOutput output(1, stream::LineMode::kWhole, false,
                    [](uint32_t, uint32_t) { return "/nowhere/out"; });
  output.take(0, 1, "x");
  EXPECT_EQ(output.status().message(), "cannot write /nowhere/out: No such file or directory");
}

TEST(TaskOutput, ASlowReaderIsNotWaitedFor) {
  int ends[2];
  ASSERT_EQ(pipe(ends), 0);
  const std::string path = "/proc/self/fd/" + std::to_string(ends[1]);
  TaskOutput output(1, stream::LineMode::kWhole, false, [&](uint32_t, uint32_t) { return path; });
  while (!output.full()) output.take(0, 1, std::string(64 * 1024, 'x'));
  close(ends[1]);
  std::string read_back(64 * 1024, '\0');
  while (!output.empty()) {
    stream::Turn turn;
    output.join(&turn);
    ASSERT_GT(read(ends[0], read_back.data(), read_back.size()), 0);
    turn.run();
  }
  EXPECT_TRUE(output.status().ok());
  close(ends[0]);
}

}  // namespace
}  // namespace xce::cli
