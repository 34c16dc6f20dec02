#include "slurm/display/share_tree.h"

#include <algorithm>
#include <map>
#include <utility>

#include "model/accounting/budget.h"
#include "model/accounting/inheritance.h"

namespace xce::slurm {
namespace {

struct ShareBranch {
  std::string path;            // orders the rows
  double share = 1, used = 1;  // of the cluster
  double level_share = 1;      // of its own parent
};

double fraction_of(double part, double whole) { return whole > 0 ? part / whole : 0; }

}  // namespace

std::string share_tree_parent(const Json& row) {
  const std::string account = row.value("account", std::string());
  const bool is_user = !row.value("user", std::string()).empty();
  if (!is_user && account == kShareTreeRoot) return "";
  const std::string parent = is_user ? account : row.value("parent", std::string());
  return parent.empty() ? kShareTreeRoot : parent;
}

void fill_in_usage(const std::vector<Policy>& policies, std::vector<Json>* shares) {
  const auto has_usage = [](const Json& row) { return row.value("used_cpu_s", 0.0) > 0; };
  if (std::any_of(shares->begin(), shares->end(), has_usage)) return;
  std::map<std::string, double> seconds;
  double all = 0;
  for (const Policy& policy : policies) {
    if (policy.kind != PolicyKind::kAssociation) continue;
    const Association& of = policy.association;
    const auto used = static_cast<double>(used_seconds(of.used, "billing"));
    seconds[association_key(of.account, of.user)] = used;
    if (of.user.empty() && of.parent.empty()) all += used;
  }
  for (Json& row : *shares) {
    const double used = seconds[association_key(row.value("account", std::string()),
                                                row.value("user", std::string()))];
    row["used_cpu_s"] = used;
    row["used"] = fraction_of(used, all);
  }
}

std::vector<Json> share_tree(const std::vector<Json>& shares) {
  std::map<std::string, ShareBranch> accounts;
  std::map<std::string, Json> by_path;
  double used_cpu_s = 0;
  for (Json row : shares) {
    const std::string parent = share_tree_parent(row);
    if (parent.empty()) continue;  // a stored account of this name is the root itself
    const auto found = accounts.find(parent);
    if (found == accounts.end()) used_cpu_s += row.value("used_cpu_s", 0.0);
    const ShareBranch above = found == accounts.end() ? ShareBranch() : found->second;
    const std::string account = row.value("account", std::string());
    const std::string user = row.value("user", std::string());
    ShareBranch own{above.path + '\1' + (user.empty() ? "1" + account : "0" + user),
                    row.value("share", 0.0), row.value("used", 0.0)};
    own.level_share =
        row.value("parent_shares", false) ? above.level_share : fraction_of(own.share, above.share);
    row["share"] = own.level_share;
    row["used"] = fraction_of(own.used, above.used);
    row["cluster_used"] = own.used;
    by_path[own.path] = std::move(row);
    if (user.empty()) accounts[account] = std::move(own);
  }
  std::vector<Json> tree;
  tree.push_back(Json{{"account", kShareTreeRoot},
                      {"user", ""},
                      {"share", 0.0},
                      {"used", 1.0},
                      {"used_cpu_s", used_cpu_s}});
  for (auto& entry : by_path) tree.push_back(std::move(entry.second));
  return tree;
}

}  // namespace xce::slurm
