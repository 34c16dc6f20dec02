#include "submission/sheet/output_names.h"

#include <gtest/gtest.h>

namespace xce {
namespace {

std::string name_for(const std::string& pattern, const std::string& cell) {
  return with_row_cells(pattern, {"PATH=/bin", "XCE_ROW_IDS=other", "XCE_ROW_ID=" + cell});
}

TEST(OutputNames, ReplaceOnlyKnownColumns) {
  EXPECT_EQ(name_for("logs/%{ID}.%a.%{ID}", "liver"), "logs/liver.%a.liver");
  for (const char* same : {"%{PATH}", "%%{ID}", "%{ID", "%", "{ID}", ""}) {
    EXPECT_EQ(name_for(same, "liver"), same);
  }
}

TEST(OutputNames, ACellIsOneLiteralComponent) {
  EXPECT_EQ(name_for("%{ID}/out", "../a/b"), ".._a_b/out");
  EXPECT_EQ(name_for("%{ID}/out", ".."), "_/out");
  EXPECT_EQ(name_for("%{ID}/out", ""), "_/out");
  EXPECT_EQ(name_for("%{ID}", "5%j\n%{ID}"), "5%%j_%%{ID}");
}

}  // namespace
}  // namespace xce
