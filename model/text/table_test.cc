#include "model/text/table.h"

#include <gtest/gtest.h>

#include <sstream>

namespace xce::cli {
namespace {

TEST(Table, AlignsColumnsAndLeavesNoSpaceAtLineEnds) {
  Table table({{"ID"}, {"CPUS", Align::kRight}, {"WHERE"}});
  table.add_row({"1", "16", "n1"});
  table.add_row({"17[3]", "2", ""});
  EXPECT_EQ(table.render(0, false),
            "ID     CPUS  WHERE\n"
            "1        16  n1\n"
            "17[3]     2\n");
}

TEST(Table, LastColumnIsCutToTheTerminal) {
  Table table({{"ID"}, {"WHY"}});
  table.add_row({"1", "waiting for a very long reason"});
  EXPECT_EQ(table.render(16, false, Overflow::kClip),
            "ID  WHY\n"
            "1   waiting for\u2026\n");
}

TEST(Table, LastColumnWrapsAtSpaces) {
  Table table({{"ID"}, {"WHY"}});
  table.add_row({"1", "waiting for a very long reason"});
  table.add_row({"2", "n1,n2,n3,n4,n5,n6 (exit 3)"});
  EXPECT_EQ(table.render(16, false),
            "ID  WHY\n"
            "1   waiting for\n"
            "    a very long\n"
            "    reason\n"
            "2   n1,n2,n3,n4\u2026\n"
            "    (exit 3)\n");
}

TEST(Table, FitsAnyTerminalAndDropsFirstWhatTellsLeast) {
  Table table({{"ID"}, {"USER", Align::kLeft, 0, 1}, {"CPUS", Align::kRight, 0, 2}, {"WHY"}});
  table.add_row({"1", "ann", "1", "no host"});
  table.add_row({"2", "ann", "8", ""});
  EXPECT_EQ(table.render(20, false), "ID  CPUS  WHY\n1      1  no host\n2      8\n");
  for (size_t width = 1; width < 30; ++width) {
    std::istringstream lines(table.render(width, false));
    for (std::string line; std::getline(lines, line);) EXPECT_LE(text_width(line), width) << line;
  }
}

TEST(Table, NarrowColumnsAreCut) {
  Table table({{"NAME", Align::kLeft, 4}, {"X"}});
  table.add_row({"abcdef", "y"});
  EXPECT_EQ(table.render(0, false), "NAME  X\nabc\u2026  y\n");
}

TEST(Table, ColoursDoNotMoveColumns) {
  Table table({{"A"}, {"B"}});
  table.add_row({Cell("ok", Colour::kGreen), "x"});
  const std::string text = table.render(0, true);
  EXPECT_NE(text.find("\x1b[32mok\x1b[0m  x"), std::string::npos) << text;
}

TEST(Table, NamesCannotSteerTheTerminal) {
  Table table({{"A"}});
  table.add_row({"\x1b[31mred\n"});
  EXPECT_EQ(table.render(0, false), "A\n?[31mred?\n");
}

TEST(Table, Utf8CountsByCharacter) {
  EXPECT_EQ(text_width("h\u00e9llo"), 5u);
  EXPECT_EQ(clip("h\u00e9llo", 4), "h\u00e9l\u2026");
  EXPECT_EQ(clip("abc", 3), "abc");
  EXPECT_EQ(clip("abc", 0), "");
}

TEST(Table, AnOptionalColumnIsRemovedOnlyIfItIsEmpty) {
  Table table({{"A"}, {"B"}, {"C"}, {"D"}});
  table.add_row({"1", "", "", "4"});
  table.add_row({"5", "", "7", "8"});
  for (const char* title : {"B", "C"}) {
    table.remove_if_empty(title);
    table.move_to_end(title);
  }
  EXPECT_EQ(table.render(0, false), "A  D  C\n1  4\n5  8  7\n");
}

}  // namespace
}  // namespace xce::cli
