#include "slurm/display/share_tree.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_format.h"

namespace xce::slurm {
namespace {

Json share_row(const char* account, const char* user, const char* parent, double share,
               double used) {
  return Json{{"account", account}, {"user", user}, {"parent", parent},
              {"share", share},     {"used", used}, {"used_cpu_s", 100 * used}};
}

// "account/user<parent share used"
std::vector<std::string> share_lines(const std::vector<Json>& shares) {
  std::vector<std::string> lines;
  for (const Json& row : share_tree(shares)) {
    lines.push_back(absl::StrFormat("%s/%s<%s %g %g", row.value("account", ""),
                                    row.value("user", ""), share_tree_parent(row),
                                    row.value("share", -1.0), row.value("used", -1.0)));
  }
  return lines;
}

TEST(ShareTree, BeginsWithRootAndGivesFractionsOfTheParent) {
  const std::vector<Json> shares = {
      share_row("physics", "", "", 0.75, 0.5), share_row("optics", "", "physics", 0.375, 0.125),
      share_row("physics", "zoe", "", 0.375, 0.375), share_row("lab", "", "", 0.25, 0.5)};
  EXPECT_EQ(share_lines(shares),
            (std::vector<std::string>{"root/< 0 1", "lab/<root 0.25 0.5", "physics/<root 0.75 0.5",
                                      "physics/zoe<physics 0.5 0.75", "optics/<physics 0.5 0.25"}));
  EXPECT_EQ(share_tree(shares).front().value("used_cpu_s", 0.0), 100);
  EXPECT_EQ(share_tree(shares).back().value("cluster_used", 0.0), 0.125);
}

TEST(ShareTree, AStoredAccountNamedRootIsTheRoot) {
  EXPECT_EQ(share_lines({share_row("lab", "", "", 0.5, 0), share_row("root", "", "", 0.5, 0),
                         share_row("root", "ann", "", 0.5, 0)}),
            (std::vector<std::string>{"root/< 0 1", "root/ann<root 0.5 0", "lab/<root 0.5 0"}));
}

TEST(ShareTree, WithoutAccountsTheUsersAreBelowTheRoot) {
  EXPECT_EQ(share_lines({share_row("", "ann", "", 1, 1)}),
            (std::vector<std::string>{"root/< 0 1", "/ann<root 1 1"}));
}

}  // namespace
}  // namespace xce::slurm
