#include "controller/state/operations/site/policies.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "controller/state/operations/site/charges.h"
#include "controller/state/operations/site/queues.h"
#include "controller/state/tables/tables.h"
#include "libxce/accounting/budget.h"
#include "libxce/accounting/inheritance.h"
#include "libxce/accounting/quota.h"
#include "xce/errnox.h"

namespace xce::state {
namespace {

constexpr size_t kMaxQosOfOne = 100;
constexpr size_t kMaxDescriptionBytes = 1024;

bool is_license_name(const std::string& name) {  // "matlab", "matlab@server"
  const size_t at = name.find('@');
  return is_good_name(name.substr(0, at)) &&
         (at == std::string::npos || is_good_name(name.substr(at + 1)));
}

Result refuse_name(const char* what) {
  return refuse(E_XCE_INVALID, "invalid name for ", what,
                ": it must have 1 to 64 letters, digits, '-', '_', or '.'");
}

Result check_account(const PolicyTable& policies, const Association& of) {
  if (!is_good_name(of.account)) return refuse_name("an account");
  if (of.user.size() > 256)
    return refuse(E_XCE_INVALID, "this user name must not exceed 256 bytes");
  if (!of.user.empty() && policies.account(of.account) == nullptr)
    return refuse(E_XCE_NOENT, "there is no account '", of.account, "': add it first");
  if (!of.user.empty() && !of.parent.empty())
    return refuse(E_XCE_INVALID, "a parent can be set only on accounts, not on users");
  if (of.qos.size() > kMaxQosOfOne)
    return refuse(E_XCE_INVALID, "too many QOS; the maximum is ", kMaxQosOfOne);
  for (const std::string& qos : of.qos)
    if (policies.qos(qos) == nullptr)
      return refuse(E_XCE_NOENT, "there is no QOS '", qos, "': add it first");
  if (!of.default_qos.empty() && policies.qos(of.default_qos) == nullptr)
    return refuse(E_XCE_NOENT, "there is no QOS '", of.default_qos, "': add it first");
  if (of.user.empty() ? !of.queues.empty() : has_limits(of.user_defaults))
    return refuse(E_XCE_INVALID,
                  "cannot set a list of allowed queues on an account or user defaults on a user");
  if (of.queues.size() > kMaxQueues ||
      !std::all_of(of.queues.begin(), of.queues.end(), is_good_name))
    return refuse(E_XCE_INVALID, "invalid list of queues");
  size_t depth = 1;
  for (std::string above = of.parent; !above.empty(); ++depth) {
    const Association* const parent = policies.account(above);
    if (parent == nullptr)
      return refuse(E_XCE_NOENT, "there is no account '", above, "': add it first");
    if (above == of.account || depth == kMaxAccountDepth)
      return refuse(E_XCE_INVALID, "account '", of.account,
                    "' cannot have this parent, as that would form a loop or exceed ",
                    kMaxAccountDepth, " levels");
    above = parent->parent;
  }
  return {};
}

Result check_budgets(const std::vector<TimeBudget>& budgets) {
  std::set<std::string> seen;
  for (const TimeBudget& budget : budgets)
    if (!Resources::kind_named(budget.resource) || !seen.insert(budget.resource).second)
      return refuse(E_XCE_INVALID, "invalid or repeated budget '", budget.resource,
                    "': use cpu, mem, node, billing, gres/gpu or wall, each at most once");
  return {};
}

// Of a policy only what its kind says.
Policy trimmed(const Policy& from) {
  Policy to;
  to.kind = from.kind;
  if (from.kind == PolicyKind::kAssociation) to.association = from.association;
  if (from.kind == PolicyKind::kQos) to.qos = from.qos;
  if (from.kind == PolicyKind::kLicense) to.license = from.license;
  to.license.used = 0;
  used_of(to).clear();
  return to;
}

// What still needs the account; empty: nothing does.
std::string user_of_account(const PolicyTable& policies, const std::string& account) {
  const std::string key = key_named(PolicyKind::kAssociation, account);
  const auto next = policies.all().upper_bound(key);
  if (next != policies.all().end() && next->second.association.account == account)
    return absl::StrCat("user ", next->second.association.user);
  for (const auto& [other, policy] : policies.all())
    if (policy.association.parent == account)
      return absl::StrCat("account ", policy.association.account);
  return "";
}

// Takes a QOS out of the lists of the accounts. Refuses if jobs would get it by default.
Result unlist_qos(ApplyContext& context, const std::string& name) {
  PolicyTable& policies = context.tables.policies;
  for (const auto& [queue_name, queue] : context.tables.queues)
    if (queue.limits_qos == name)
      return refuse(E_XCE_BUSY, "queue '", queue_name, "' takes its limits from QOS '", name,
                    "'; change the queue first");
  std::vector<std::string> listing;
  for (const auto& [key, policy] : policies.all()) {
    const Association& of = policy.association;
    if (of.default_qos == name || (!of.qos.empty() && of.qos.front() == name))
      return refuse(E_XCE_BUSY, "QOS '", name, "' is the default of ", key,
                    ": choose another default first");
    if (is_one_of(of.qos, name)) listing.push_back(key);
  }
  for (const std::string& key : listing) {
    Policy& policy = *policies.find(key);
    std::vector<std::string>& list = policy.association.qos;
    list.erase(std::remove(list.begin(), list.end(), name), list.end());
    context.touch(policy);
  }
  return {};
}

// Makes the first of a user's remaining accounts the default.
void choose_default_account(ApplyContext& context, const std::string& user) {
  PolicyTable& policies = context.tables.policies;
  const auto first =
      std::find_if(policies.all().begin(), policies.all().end(),
                   [&user](const auto& entry) { return entry.second.association.user == user; });
  if (first == policies.all().end()) return;
  Policy next = first->second;
  next.association.is_default = true;
  context.touch(policies.put(std::move(next)));
}

Result remove(ApplyContext& context, const Policy& policy) {
  PolicyTable& policies = context.tables.policies;
  const bool rules_of_04 = context.tables.follows(rule::kKeepDefaults);
  const Association& of = policy.association;
  if (policy.kind == PolicyKind::kAssociation && of.user.empty()) {
    const std::string user = user_of_account(policies, of.account);
    if (!user.empty())
      return refuse(E_XCE_BUSY, "account '", of.account, "' has ", user, ": remove that first");
  }
  if (policy.kind == PolicyKind::kQos && rules_of_04)
    if (Result r = unlist_qos(context, policy.qos.name); r.status) return r;
  const std::string key = key_of(policy);
  context.policies_removed[key] = policy;
  policies.remove(key);
  if (rules_of_04 && !of.user.empty() && policies.default_account(of.user).empty())
    choose_default_account(context, of.user);
  return {};
}

// Gives a record from an older client the values of the fields that the client does not know.
void keep_newer_fields(const Policy& old, Policy* policy) {
  const auto keep_limits = [](const Quota& from, Quota* to) {
    const Quota sent = *to;
    *to = from;
    for (const QuotaField field : {&Quota::max_running, &Quota::max_pending, &Quota::max_cpus,
                                   &Quota::max_gpus, &Quota::max_nodes, &Quota::max_time_s})
      to->*field = sent.*field;
  };
  Association& of = policy->association;
  keep_limits(old.association.quota, &of.quota);
  of.default_qos = old.association.default_qos;
  of.user_defaults = old.association.user_defaults;
  of.queues = old.association.queues;
  of.budgets = old.association.budgets;
  of.description = old.association.description;
  of.organization = old.association.organization;
  keep_limits(old.qos.all, &policy->qos.all);
  keep_limits(old.qos.each_user, &policy->qos.each_user);
  policy->qos.budgets = old.qos.budgets;
  policy->qos.description = old.qos.description;
}

}  // namespace

Result check_policy(const PolicyTable& policies, const Policy& policy) {
  if (Result r = check_budgets(budgets_of(policy)); r.status) return r;
  if (std::max({policy.association.description.size(), policy.association.organization.size(),
                policy.qos.description.size()}) > kMaxDescriptionBytes)
    return refuse(E_XCE_INVALID, "the description or organization is too long: the limit is ",
                  kMaxDescriptionBytes, " bytes");
  switch (policy.kind) {
    case PolicyKind::kAssociation: return check_account(policies, policy.association);
    case PolicyKind::kQos: return is_good_name(policy.qos.name) ? Result() : refuse_name("a QOS");
    case PolicyKind::kLicense:
      return is_license_name(policy.license.name) ? Result() : refuse_name("a licence");
  }
  return refuse(E_XCE_INVALID, "kind must be association, qos, or license");
}

Result control_policy(ApplyContext& context, const Command& command, const PolicyControl& control) {
  if (!is_privileged(command.who))
    return refuse(E_XCE_PERM,
                  "changing accounts, QOS and licenses requires administrator privileges");
  PolicyTable& policies = context.tables.policies;
  Policy wanted = trimmed(control.policy);
  const std::string key = key_of(wanted);
  const Policy* const there = policies.find(key);
  if (there == nullptr && control.remove)
    return refuse(E_XCE_NOENT, "there is no ", key, " defined in this cluster");
  const Index seen = control.policy.modify_index;
  if (seen != 0 && (there == nullptr || there->modify_index != seen))
    return refuse(E_XCE_STALE, key, " changed since you read it: please retry");
  if (control.remove) return remove(context, wanted);
  if (there != nullptr) used_of(wanted) = used_of(*there);
  if (there != nullptr && !control.complete) keep_newer_fields(*there, &wanted);
  if (Result r = check_policy(policies, wanted); r.status) return r;
  if (there == nullptr && policies.all().size() >= kMaxPolicies)
    return refuse(E_XCE_BUSY, "there are ", kMaxPolicies,
                  " accounts, users, QOS and licenses; remove some first");
  Association& of = wanted.association;
  if (!of.user.empty()) {  // each user has one default account
    const std::string old = policies.default_account(of.user);
    if (old.empty() || (old == of.account && context.tables.follows(rule::kKeepDefaults)))
      of.is_default = true;
    if (of.is_default && !old.empty() && old != of.account) {
      Policy other = *policies.find(key_named(PolicyKind::kAssociation, old, of.user));
      other.association.is_default = false;
      context.touch(policies.put(std::move(other)));
    }
  }
  context.touch(policies.put(std::move(wanted)));
  if (control.reset_used) reset_used(context, key);
  return {};
}

}  // namespace xce::state
