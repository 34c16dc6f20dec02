#include "model/report/account_tree.h"

#include <algorithm>

namespace xce::report {

AccountTree::AccountTree(const std::vector<Policy>& policies) {
  for (const Policy& policy : policies) {
    if (policy.kind == PolicyKind::kAssociation && policy.association.user.empty()) {
      parents_[policy.association.account] = policy.association.parent;
    }
  }
}

std::vector<std::string> AccountTree::path_to(std::string account) const {
  std::vector<std::string> path;
  while (!account.empty() && account != kTopAccount && path.size() <= parents_.size()) {
    path.push_back(account);
    const auto parent = parents_.find(account);
    account = parent == parents_.end() ? "" : parent->second;
  }
  path.emplace_back(kTopAccount);
  std::reverse(path.begin(), path.end());
  return path;
}

bool AccountTree::is_within(const std::string& account,
                            const std::vector<std::string>& tops) const {
  if (tops.empty()) return true;
  const std::vector<std::string> path = path_to(account);
  return std::find_first_of(path.begin(), path.end(), tops.begin(), tops.end()) != path.end();
}

bool AccountTree::contains(const std::string& account) const {
  return account == kTopAccount || parents_.count(account) != 0;
}

}  // namespace xce::report
