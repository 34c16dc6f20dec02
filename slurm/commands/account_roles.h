// Roles as sacctmgr shows and changes them: AdminLevel and coordinators. No I/O.
#ifndef XCE_SLURM_COMMANDS_ACCOUNT_ROLES_H_
#define XCE_SLURM_COMMANDS_ACCOUNT_ROLES_H_

#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "model/types/access.h"
#include "model/types/command.h"
#include "slurm/commands/accounts.h"
#include "slurm/display/account_row.h"

namespace xce::slurm {

// The role that the lists give to this name. Only the controllers know a user's groups.
SiteRole listed_role(const AccessPolicy& access, const std::string& user);
const char* admin_level_text(SiteRole role);

// Who coordinates what, including what sub-accounts inherit.
struct Coordinations {
  explicit Coordinations(const AccountTable& table);

  std::map<std::string, std::vector<Coordination>> by_user, by_account;
};

// A record without an account for each user who has a role but is in no account.
std::vector<Policy> role_holders_without_account(const AccessPolicy& access,
                                                 const AccountTable& table);

struct RoleChanges {
  std::vector<std::string> lines;  // one per change, to show before it is made
  AccessPolicy added, removed;
  std::vector<Policy> accounts;  // with their new coordinators
};

// What a request changes besides the records of changed(). Deleting a user as a whole takes their
// roles away, if `may_set_roles`. InvalidArgument: the request is incomplete or wrong.
absl::StatusOr<RoleChanges> changed_roles(const AccountRequest& request, AccountChange change,
                                          const std::vector<Policy>& all, bool may_set_roles);

}  // namespace xce::slurm

#endif  // XCE_SLURM_COMMANDS_ACCOUNT_ROLES_H_
