#include "controller/state/tables/identity.h"

#include <cstddef>

#include "absl/strings/str_cat.h"
#include "controller/state/compat/rules.h"

namespace xce::state {
namespace {

constexpr size_t kMaxShownName = 64;

}  // namespace

bool is_privileged(const Identity& who) {
  switch (who.role) {
    case Role::kUser:
      return who.site_role == SiteRole::kAdministrator || (who.uid == 0 && who.user == "root");
    case Role::kScheduler:
    case Role::kApiserver:
    case Role::kController: return true;
    default: return false;
  }
}

bool has_right(const Identity& who, authz::Right right) {
  const SiteRole role = is_privileged(who) ? SiteRole::kAdministrator : who.site_role;
  return authz::scope_of(role, right) == authz::Scope::kAll;
}

authz::Right right_for(const PolicyControl& control) {
  if (control.policy.kind == PolicyKind::kAssociation) return authz::Right::kAccounts;
  return control.policy.kind == PolicyKind::kPool ? authz::Right::kPools : authz::Right::kPolicies;
}

authz::Right right_for(const InstanceChange& change) {
  return change.action <= InstanceAction::kNotice ? authz::Right::kHosts : authz::Right::kPools;
}

bool is_exempt(const Identity& who) {
  return is_privileged(who) && who.role != Role::kApiserver && !who.with_roles;
}

bool is_limited(const Identity& who) { return who.role == Role::kUser && !is_privileged(who); }

CodedText refusal_if_blocked(const AccessPolicy& policy, const Identity& who) {
  if (policy.blocked_users.empty() || (who.role != Role::kUser && who.role != Role::kApiserver))
    return {};
  const CodedText why = authz::refusal_if_blocked(policy, who.user);
  return why.empty() ? authz::refusal_if_blocked(policy, who.bearer->portal) : why;
}

std::string words_for(const Identity& who, ClusterVersion version) {
  if (who.role == Role::kScheduler) return "the scheduler";
  if (who.role == Role::kController) return "the controller";
  if (who.user.empty()) return "an administrator";
  if (!rule::kBoundedSizes.holds_at(version)) return who.user;
  return cut_text(version, who.user, kMaxShownName);
}

std::string owner_of(const Identity& who) {
  const bool person =
      who.role == Role::kUser || (who.role == Role::kApiserver && !who.user.empty());
  return person ? who.user : absl::StrCat(name_of(who.role), ":", who.name);
}

}  // namespace xce::state
