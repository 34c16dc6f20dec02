#include "slurm/commands/account_roles.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "model/access/roles.h"

namespace xce::slurm {
namespace {

using UserSet = std::set<std::string>;

void set_admin_level(const std::string& user, SiteRole role, RoleChanges* changes) {
  changes->lines.push_back(absl::StrCat("user ", user, " AdminLevel=", admin_level_text(role)));
  (role == SiteRole::kAdministrator ? changes->added : changes->removed)
      .administrators.push_back(user);
  (role == SiteRole::kOperator ? changes->added : changes->removed).operators.push_back(user);
}

// An empty list of accounts means all of them.
void change_coordinators(const UserSet& users, const std::vector<std::string>& accounts, bool adds,
                         const AccountTable& table, RoleChanges* changes) {
  for (const auto& [key, policy] : table.all()) {
    const Association& of = policy.association;
    if (policy.kind != PolicyKind::kAssociation || !of.user.empty() ||
        (!accounts.empty() && !absl::c_linear_search(accounts, of.account))) {
      continue;
    }
    UserSet names(of.coordinators.begin(), of.coordinators.end());
    const size_t lines_before = changes->lines.size();
    for (const std::string& user : users) {
      if (adds) names.insert(user);
      if (adds || names.erase(user) != 0)
        changes->lines.push_back(absl::StrCat("coordinator ", user, " of ", key));
    }
    if (changes->lines.size() == lines_before) continue;
    changes->accounts.push_back(policy);
    changes->accounts.back().association.coordinators.assign(names.begin(), names.end());
  }
}

absl::Status take_coordinator_request(const AccountRequest& request, AccountChange change,
                                      const AccountTable& table, RoleChanges* changes) {
  const bool adds = change == AccountChange::kAdd;
  UserSet users(request.names.begin(), request.names.end());
  users.insert(request.users.begin(), request.users.end());
  const bool is_incomplete =
      adds ? users.empty() || request.accounts.empty() : users.empty() && request.accounts.empty();
  if (is_incomplete || change == AccountChange::kModify || !request.conditions.empty() ||
      !request.settings.empty()) {
    return absl::InvalidArgumentError(
        "use 'add coordinator account=LIST names=LIST', or the same with 'remove'");
  }
  const bool means_all = users.empty();
  for (const std::string& account : request.accounts) {
    const auto found = table.all().find(association_key(account));
    if (found == table.all().end())
      return absl::InvalidArgumentError("You specified a non-existent account '" + account + "'.");
    const std::vector<std::string>& listed = found->second.association.coordinators;
    if (means_all) users.insert(listed.begin(), listed.end());
  }
  change_coordinators(users, request.accounts, adds, table, changes);
  return absl::OkStatus();
}

absl::StatusOr<UserSet> selected_users(const AccountRequest& request, const AccountTable& table) {
  std::vector<Policy> candidates = role_holders_without_account(request.access, table);
  for (const auto& [key, policy] : table.all()) candidates.push_back(policy);
  UserSet users;
  for (const Policy& policy : candidates) {
    ASSIGN_OR_RETURN(const bool meant, request.selects(policy, table));
    if (meant) users.insert(policy.association.user);
  }
  return users;
}

absl::Status take_admin_level(const AccountRequest& request, bool adds, const AccountTable& table,
                              RoleChanges* changes) {
  const std::optional<SiteRole> level =
      adds && !request.new_admin_level ? request.admin_level : request.new_admin_level;
  if (!level || (adds && *level == SiteRole::kUser)) return absl::OkStatus();
  UserSet users(request.names.begin(), request.names.end());
  if (!adds) {
    ASSIGN_OR_RETURN(users, selected_users(request, table));
  }
  if (users.erase("root") != 0 && *level != SiteRole::kAdministrator)
    return absl::InvalidArgumentError("root is always an administrator");
  for (const std::string& user : users) set_admin_level(user, *level, changes);
  return absl::OkStatus();
}

}  // namespace

SiteRole listed_role(const AccessPolicy& access, const std::string& user) {
  if (user == "root" || absl::c_binary_search(access.administrators, user))
    return SiteRole::kAdministrator;
  return absl::c_binary_search(access.operators, user) ? SiteRole::kOperator : SiteRole::kUser;
}

const char* admin_level_text(SiteRole role) {
  if (role == SiteRole::kAdministrator) return "Administrator";
  return role == SiteRole::kOperator ? "Operator" : "None";
}

Coordinations::Coordinations(const AccountTable& table) {
  for (const auto& [key, policy] : table.all()) {
    const Association& of = policy.association;
    if (policy.kind != PolicyKind::kAssociation || !of.user.empty()) continue;
    UserSet seen;
    for (const Association* const link : table.chain(of)) {
      for (const std::string& user : link->coordinators) {
        if (!seen.insert(user).second) continue;
        by_user[user].push_back({of.account, link == &of});
        by_account[of.account].push_back({user, link == &of});
      }
    }
  }
}

std::vector<Policy> role_holders_without_account(const AccessPolicy& access,
                                                 const AccountTable& table) {
  UserSet users(access.administrators.begin(), access.administrators.end());
  users.insert(access.operators.begin(), access.operators.end());
  for (const auto& [key, policy] : table.all())
    users.insert(policy.association.coordinators.begin(), policy.association.coordinators.end());
  for (const auto& [key, policy] : table.all()) users.erase(policy.association.user);
  std::vector<Policy> records;
  for (const std::string& user : users) records.emplace_back().association.user = user;
  return records;
}

absl::StatusOr<RoleChanges> changed_roles(const AccountRequest& request, AccountChange change,
                                          const std::vector<Policy>& all, bool may_set_roles) {
  const AccountTable table(all);
  RoleChanges changes;
  if (request.entity->kind == AccountEntity::kCoordinator) {
    RETURN_IF_ERROR(take_coordinator_request(request, change, table, &changes));
  } else if (change != AccountChange::kRemove) {
    RETURN_IF_ERROR(take_admin_level(request, change == AccountChange::kAdd, table, &changes));
  } else if (request.entity->kind == AccountEntity::kUser && may_set_roles &&
             request.accounts.empty() && request.conditions.empty()) {
    ASSIGN_OR_RETURN(const UserSet users, selected_users(request, table));
    for (const std::string& user : users) {
      if (user != "root" && listed_role(request.access, user) != SiteRole::kUser)
        set_admin_level(user, SiteRole::kUser, &changes);
    }
    change_coordinators(users, {}, /*adds=*/false, table, &changes);
  }
  return changes;
}

}  // namespace xce::slurm
