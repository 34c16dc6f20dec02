#include "controller/state/tables/roles.h"

#include <set>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "model/access/privacy.h"
#include "model/accounting/inheritance.h"
#include "model/codes/access.h"

namespace xce::state {
namespace {

bool is_group(const std::string& holder) { return holder[0] == authz::kGroupPrefix; }

// The entries of a list of role holders that would stand for this caller.
std::vector<std::string> holder_names(const Identity& who) {
  std::vector<std::string> names;
  names.reserve(who.groups.size() + 1);
  if (!is_group(who.user)) names.push_back(who.user);
  for (const std::string& group : who.groups) names.push_back(authz::kGroupPrefix + group);
  return names;
}

bool is_listed_in(const std::vector<std::string>& sorted, const std::vector<std::string>& names) {
  return absl::c_any_of(names,
                        [&](const auto& name) { return absl::c_binary_search(sorted, name); });
}

// The accounts that name the caller as a coordinator.
std::set<std::string> coordinated_directly(const Tables& tables, const Identity& who) {
  std::set<std::string> accounts;
  for (const std::string& name : holder_names(who))
    for (std::string& account : tables.policies.coordinated_by(name))
      accounts.insert(std::move(account));
  return accounts;
}

bool is_private(const Tables& tables, std::string_view data) {
  return absl::c_linear_search(tables.access.private_data, data);
}

}  // namespace

bool has_roles(const Tables& tables) {
  return !tables.access.administrators.empty() || !tables.access.operators.empty() ||
         tables.policies.has_coordinators();
}

bool has_roles_for_groups(const Tables& tables) {
  return absl::c_any_of(tables.access.administrators, is_group) ||
         absl::c_any_of(tables.access.operators, is_group) ||
         tables.policies.has_coordinating_groups();
}

SiteRole role_of(const Tables& tables, const Identity& who) {
  const std::vector<std::string> names = holder_names(who);
  if (is_listed_in(tables.access.administrators, names)) return SiteRole::kAdministrator;
  if (is_listed_in(tables.access.operators, names)) return SiteRole::kOperator;
  return coordinated_directly(tables, who).empty() ? SiteRole::kUser : SiteRole::kCoordinator;
}

const Association* coordinated_top(const Tables& tables, const Identity& who,
                                   const std::string& account) {
  if (!who.with_roles) return nullptr;
  const std::vector<std::string> names = holder_names(who);
  const Association* top = nullptr;
  for (const Association* const link : account_chain(tables.policies.all(), account, "")) {
    tables.count_progress(1 + link->coordinators.size() / 100);
    if (absl::c_find_first_of(link->coordinators, names) != link->coordinators.end()) top = link;
  }
  return top;
}

bool has_right_for(const Tables& tables, const Identity& who, authz::Right right,
                   const JobSpec& job) {
  using authz::Scope, authz::scope_of;
  if (who.role == Role::kUser && who.user == job.user)
    if (scope_of(SiteRole::kUser, right) != Scope::kNone) return true;
  return has_right(who, right) || (scope_of(SiteRole::kCoordinator, right) == Scope::kAccount &&
                                   coordinated_top(tables, who, job.account) != nullptr);
}

CodedText denial_for_job(const Tables& tables, const std::string& job, CodedText refusal) {
  return is_private(tables, authz::kPrivateJobs) ? code::kHiddenJobDenied(job) : std::move(refusal);
}

CodedText reason_for_owner(const Tables& tables, const CodedText& reason) {
  return tables.access.private_data.empty() ? reason : authz::without_other_jobs(reason);
}

Viewer viewer_of(const Tables& tables, const Identity& who) {
  Viewer viewer;
  viewer.user = who.user;
  viewer.role = is_privileged(who) ? SiteRole::kAdministrator : who.site_role;
  const bool hides = who.role == Role::kUser && !has_right(who, authz::Right::kSeeHidden);
  viewer.hides_jobs = hides && !is_root_on_worker(who) && is_private(tables, authz::kPrivateJobs);
  viewer.hides_usage = hides && is_private(tables, authz::kPrivateUsage);
  viewer.hides_accounts = hides && is_private(tables, authz::kPrivateAccounts);

  std::set<std::string> below, above;
  if (who.with_roles) below = coordinated_directly(tables, who);
  std::vector<std::string> unvisited(below.begin(), below.end());
  std::vector<std::string> own = tables.policies.accounts_of(who.user);
  own.insert(own.end(), below.begin(), below.end());
  for (const std::string& account : own)
    for (const Association* const link : account_chain(tables.policies.all(), account, ""))
      above.insert(link->account);
  while (!unvisited.empty()) {
    const std::vector<std::string> children = tables.policies.sub_accounts_of(unvisited.back());
    unvisited.pop_back();
    for (const std::string& child : children)
      if (below.insert(child).second) unvisited.push_back(child);
  }
  viewer.coordinated.assign(below.begin(), below.end());
  viewer.accounts.assign(above.begin(), above.end());
  return viewer;
}

}  // namespace xce::state
