#include "model/stream/lines.h"

#include <gtest/gtest.h>

#include <string>

namespace xce::stream {
namespace {

TEST(Lines, EachLineHasTheRankOfItsTask) {
  Lines lines(11, LineMode::kLabeled);
  EXPECT_EQ(lines.add(3, 1, "one\ntw"), "03: one\n");
  EXPECT_EQ(lines.add(10, 1, "x\n"), "10: x\n");
  EXPECT_EQ(lines.add(3, 2, "error\n"), "03: error\n");
  EXPECT_EQ(lines.add(3, 1, "o\n\n"), "03: two\n03: \n");
  EXPECT_EQ(lines.add(3, 1, "no end"), "");
  EXPECT_EQ(lines.rest(3, 1), "03: no end\n");
  EXPECT_EQ(lines.rest(3, 1), "");
  EXPECT_EQ(lines.add(0, 1, std::string(kMaxLine + 1, 'x')).size(), kMaxLine + 5);
}

TEST(Lines, TasksDoNotMixWithoutLabels) {
  Lines lines(2, LineMode::kWhole);
  EXPECT_EQ(lines.add(0, 1, "one\ntw"), "one\n");
  EXPECT_EQ(lines.add(1, 1, "other\n"), "other\n");
  EXPECT_EQ(lines.add(0, 1, "o\nno end"), "two\n");
  EXPECT_EQ(lines.rest(0, 1), "no end");
  EXPECT_EQ(lines.add(0, 1, "of a child"), "of a child");
  EXPECT_EQ(lines.add(1, 1, std::string(kMaxLine + 1, 'x')), std::string(kMaxLine, 'x'));
}

TEST(Lines, AProgressBarPassesButAWindowsLineStaysWhole) {
  Lines lines(2, LineMode::kWhole);
  EXPECT_EQ(lines.add(0, 2, "10%\r20%"), "10%\r");
  EXPECT_EQ(lines.add(0, 1, "a,b\r"), "");
  EXPECT_EQ(lines.add(0, 1, "\nc"), "a,b\r\n");
}

TEST(Lines, OneTaskAndUnbufferedOutputPassAtOnce) {
  EXPECT_EQ(Lines(1, LineMode::kWhole).add(0, 1, "prompt: "), "prompt: ");
  EXPECT_EQ(Lines(2, LineMode::kUnbuffered).add(0, 1, "prompt: "), "prompt: ");
}

}  // namespace
}  // namespace xce::stream
