#include "submission/sheet/sheet_rows.h"

#include <gtest/gtest.h>

namespace xce {
namespace {

using Env = std::vector<std::string>;

SampleSheet eleven_rows() {
  SampleSheet sheet{{"NAME", "PATH"}, {}};
  for (int row = 1; row <= 11; ++row) sheet.rows.push_back({"s" + std::to_string(row), "1"});
  sheet.rows[0] = {"", "a=b\n$(c)"};
  return sheet;
}

TEST(SheetRows, EachTaskGetsOnlyItsOwnRow) {
  const Env env = with_sheet({"PATH=/bin"}, eleven_rows(), {1, 2, 11});
  EXPECT_EQ(with_own_row(env, 1), (Env{"PATH=/bin", "XCE_ROW_NAME=", "XCE_ROW_PATH=a=b\n$(c)"}));
  EXPECT_EQ(with_own_row(env, 11), (Env{"PATH=/bin", "XCE_ROW_NAME=s11", "XCE_ROW_PATH=1"}));
  EXPECT_EQ(with_own_row(env, 3), Env{"PATH=/bin"});
}

TEST(SheetRows, ANewSheetReplacesWhatWasInherited) {
  const Env first = with_sheet({"XCE_ROW_OLD=1"}, eleven_rows(), {2});
  const Env second = with_sheet(first, {{"A"}, {{"x"}, {"y"}}}, {2});
  EXPECT_EQ(with_own_row(second, 2), Env{"XCE_ROW_A=y"});
}

TEST(SheetRows, FindsTheSheetAmongOtherVariables) {
  EXPECT_EQ(sheet_in({"A=1"}), "");
  const Env env = with_sheet({"A=1"}, eleven_rows(), {1, 2});
  EXPECT_EQ(sheet_in(env), env.back());
}

}  // namespace
}  // namespace xce
