// The scheduler's shares as the tree that Slurm shows. No I/O.
#ifndef XCE_SLURM_DISPLAY_SHARE_TREE_H_
#define XCE_SLURM_DISPLAY_SHARE_TREE_H_

#include <string>
#include <vector>

#include "model/json/json.h"
#include "model/types/policy.h"

namespace xce::slurm {

inline constexpr char kShareTreeRoot[] = "root";

// Takes the rows of the scheduler's answer to "shares". The result begins with the account "root",
// and each account is followed by its users and then its sub-accounts, by name. "share" and "used"
// become fractions of the parent's, and "cluster_used" keeps the fraction of all usage.
std::vector<Json> share_tree(const std::vector<Json>& shares);

// The scheduler tracks no usage while fair share is off. Such rows get the billed seconds of their
// accounts and users instead, which do not decay.
void fill_in_usage(const std::vector<Policy>& policies, std::vector<Json>* shares);

// The account above a row of that tree; "": the row is the root.
std::string share_tree_parent(const Json& row);

}  // namespace xce::slurm

#endif  // XCE_SLURM_DISPLAY_SHARE_TREE_H_
