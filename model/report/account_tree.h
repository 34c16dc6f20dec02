// The hierarchy of accounts, under Slurm's account "root". PURE.
#ifndef XCE_MODEL_REPORT_ACCOUNT_TREE_H_
#define XCE_MODEL_REPORT_ACCOUNT_TREE_H_

#include <map>
#include <string>
#include <vector>

#include "model/types/policy.h"

namespace xce::report {

inline constexpr char kTopAccount[] = "root";

class AccountTree {
 public:
  explicit AccountTree(const std::vector<Policy>& policies);

  // The accounts from "root" down to this one. An unknown account is a child of "root", and jobs
  // without an account ("") belong to "root" itself.
  std::vector<std::string> path_to(std::string account) const;

  // Whether the account is one of `tops` or below one. Always true if `tops` is empty.
  bool is_within(const std::string& account, const std::vector<std::string>& tops) const;

  bool contains(const std::string& account) const;

 private:
  std::map<std::string, std::string> parents_;
};

}  // namespace xce::report

#endif  // XCE_MODEL_REPORT_ACCOUNT_TREE_H_
