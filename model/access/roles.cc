#include "model/access/roles.h"

#include <algorithm>
#include <set>

#include "common/base/utf8.h"
#include "model/codes/access.h"

namespace xce::authz {
namespace {

constexpr Scope kNo = Scope::kNone, kOwn = Scope::kOwn, kAccount = Scope::kAccount,
                kAll = Scope::kAll;
constexpr size_t kMaxHolderBytes = 256, kShownBytes = 64;

// clang-format off
constexpr RightRow kRights[] = {  // in the order of Right
    // user, coordinator, operator, administrator
    {Right::kSeeHidden, "see_private_data", "see private jobs, usage and accounts",
     {kOwn, kAccount, kAll, kAll}},
    {Right::kControlJobs, "control_jobs", "kill, signal, hold, suspend, requeue and modify jobs",
     {kOwn, kAccount, kAll, kAll}},
    {Right::kExceedLimits, "override_jobs",
     "raise priorities and running jobs' time limits, and give orders that owners cannot undo",
     {kNo, kNo, kAll, kAll}},
    {Right::kJobContents, "job_contents",
     "read a job's script and output, change its name or paths, and run commands in it",
     {kOwn, kOwn, kOwn, kAll}},
    {Right::kHosts, "hosts", "drain, resume, reboot and remove hosts",
     {kNo, kNo, kAll, kAll}},
    {Right::kReservations, "reservations", "create, change and remove reservations",
     {kNo, kNo, kAll, kAll}},
    {Right::kWorkload, "workload", "read the workload's sums and other users' request limits",
     {kNo, kNo, kAll, kAll}},
    {Right::kAccounts, "accounts", "change members, sub-accounts and their limits",
     {kNo, kAccount, kNo, kAll}},
    {Right::kUsage, "usage", "reset and correct usage",
     {kNo, kNo, kNo, kAll}},
    {Right::kQueues, "queues", "create, change, open, close and remove queues",
     {kNo, kNo, kNo, kAll}},
    {Right::kPolicies, "policies", "change QOS, licenses, request limits and the topology",
     {kNo, kNo, kNo, kAll}},
    {Right::kPools, "pools", "change pools, and adopt or forget their hosts",
     {kNo, kNo, kNo, kAll}},
    {Right::kConfiguration, "configuration",
     "export and apply the configuration, and set roles and privacy",
     {kNo, kNo, kNo, kAll}},
    {Right::kTokens, "tokens", "list and revoke tokens",
     {kOwn, kOwn, kOwn, kAll}},
    {Right::kAudit, "audit", "search the audit log",
     {kNo, kNo, kNo, kAll}},
    {Right::kControllers, "controllers", "take backups and change the controllers",
     {kNo, kNo, kNo, kAll}},
};
// clang-format on

bool is_role_holder(const std::string& holder) {
  const auto is_bad = [](unsigned char c) { return c <= ' ' || c == ',' || c == 0x7f; };
  return holder.size() > (holder[0] == kGroupPrefix ? 1U : 0U) &&
         holder.size() <= kMaxHolderBytes && std::none_of(holder.begin(), holder.end(), is_bad);
}

}  // namespace

absl::Span<const RightRow> rights() { return kRights; }

Scope scope_of(SiteRole role, Right right) {
  return kRights[static_cast<size_t>(right)].scopes.at(static_cast<size_t>(role));
}

CodedText role_required(Right right) {
  const RightRow& row = kRights[static_cast<size_t>(right)];
  const std::string roles = scope_of(SiteRole::kOperator, right) == kAll
                                ? "an operator or administrator"
                                : "an administrator";
  const bool has_own = scope_of(SiteRole::kUser, right) == kOwn;
  return code::kRoleRequired(row.action, has_own ? "the owner or " + roles : roles);
}

CodedText check_role_holders(const std::vector<std::string>& holders) {
  if (holders.size() > kMaxRoleHolders) return code::kTooManyRoleHolders(kMaxRoleHolders);
  for (const std::string& holder : holders)
    if (!is_role_holder(holder)) return code::kInvalidRoleHolder(utf8::cut(holder, kShownBytes));
  return {};
}

CodedText check_policy(const AccessPolicy& policy) {
  for (const std::string& name : policy.private_data)
    if (name != kPrivateJobs && name != kPrivateUsage && name != kPrivateAccounts)
      return code::kUnknownPrivateData(utf8::cut(name, kShownBytes));
  if (policy.blocked_users.size() > kMaxRoleHolders)
    return code::kTooManyBlockedUsers(kMaxRoleHolders);
  for (const std::string& user : policy.blocked_users)
    if (!is_role_holder(user) || user[0] == kGroupPrefix || user == "root")
      return code::kInvalidBlockedUser(utf8::cut(user, kShownBytes));
  CodedText why = check_role_holders(policy.administrators);
  return why.empty() ? check_role_holders(policy.operators) : why;
}

CodedText refusal_if_blocked(const AccessPolicy& policy, const std::string& user) {
  const std::vector<std::string>& blocked = policy.blocked_users;
  return std::binary_search(blocked.begin(), blocked.end(), user) ? code::kUserIsBlocked(user)
                                                                  : CodedText();
}

AccessPolicy changed_policy(AccessPolicy policy, const AccessPolicy& added,
                            const AccessPolicy& removed) {
  for (const auto list : {&AccessPolicy::administrators, &AccessPolicy::operators,
                          &AccessPolicy::private_data, &AccessPolicy::blocked_users}) {
    std::set<std::string> names((policy.*list).begin(), (policy.*list).end());
    for (const std::string& name : removed.*list) names.erase(name);
    names.insert((added.*list).begin(), (added.*list).end());
    (policy.*list).assign(names.begin(), names.end());
  }
  return policy;
}

}  // namespace xce::authz
