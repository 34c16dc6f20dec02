#include "controller/state/operations/site/policies.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "controller/state/operations/site/charges.h"
#include "controller/state/operations/site/delegation.h"
#include "controller/state/operations/site/job_limits.h"
#include "controller/state/operations/site/locations.h"
#include "controller/state/operations/site/minimum_sizes.h"
#include "controller/state/operations/site/pools.h"
#include "controller/state/operations/site/preemption_rights.h"
#include "controller/state/operations/site/queues.h"
#include "controller/state/operations/site/resource_limits.h"
#include "controller/state/operations/site/withdrawn_qos.h"
#include "controller/state/tables/tables.h"
#include "model/accounting/budget.h"
#include "model/accounting/inheritance.h"
#include "model/accounting/quota.h"
#include "model/codes/access.h"
#include "model/codes/pools.h"
#include "model/codes/racks.h"
#include "model/codes/rights.h"
#include "model/codes/scheduling.h"
#include "model/codes/site.h"
#include "model/configuration/pool_rules.h"
#include "model/configuration/scheduling.h"
#include "model/configuration/topology_check.h"

namespace xce::state {
namespace {

constexpr size_t kMaxQosOfOne = 100;
constexpr size_t kMaxDescriptionBytes = 1024;

Result check_account(const Tables& tables, const PolicyTable& policies, const Association& of) {
  const auto is_valid = tables.follows(rule::kQualifiedAccounts) ? is_account_name : is_good_name;
  if (!is_valid(of.account)) return refuse(code::kInvalidAccountName());
  if (of.user.size() > 256) return refuse(code::kAccountUserNameTooLong());
  if (!of.user.empty() && policies.account(of.account) == nullptr)
    return refuse(code::kAccountNotFound(of.account));
  if (!of.user.empty() && !of.parent.empty()) return refuse(code::kParentSetOnUser());
  if (!of.user.empty() && (of.guaranteed_cpus != 0 || of.guaranteed_gpus != 0))
    return refuse(code::kGuaranteeSetOnUser());
  if (!of.user.empty() && !of.coordinators.empty()) return refuse(code::kCoordinatorsSetOnUser());
  if (CodedText why = authz::check_role_holders(of.coordinators); !why.empty()) return refuse(why);
  if (of.qos.size() > kMaxQosOfOne) return refuse(code::kTooManyQos(kMaxQosOfOne));
  for (const std::string& qos : of.qos)
    if (policies.qos(qos) == nullptr) return refuse(code::kQosNotFound(qos));
  if (!of.default_qos.empty() && policies.qos(of.default_qos) == nullptr)
    return refuse(code::kQosNotFound(of.default_qos));
  if (of.user.empty() ? !of.queues.empty() : has_limits(of.user_defaults))
    return refuse(code::kMisplacedAccountSetting());
  if (of.queues.size() > kMaxQueues ||
      !std::all_of(of.queues.begin(), of.queues.end(), is_good_name))
    return refuse(code::kInvalidQueueList());
  size_t depth = 1;
  for (std::string above = of.parent; !above.empty(); ++depth) {
    const Association* const parent = policies.account(above);
    if (parent == nullptr) return refuse(code::kAccountNotFound(above));
    if (above == of.account || depth == kMaxAccountDepth)
      return refuse(code::kInvalidAccountParent(of.account, kMaxAccountDepth));
    above = parent->parent;
  }
  return {};
}

Result check_budgets(const std::vector<TimeBudget>& budgets) {
  std::set<std::string> seen;
  for (const TimeBudget& budget : budgets)
    if (!Resources::kind_named(budget.resource) || !seen.insert(budget.resource).second)
      return refuse(code::kInvalidBudget(budget.resource));
  return {};
}

// Of a policy only what its kind says.
Policy trimmed(const Policy& from) {
  Policy to;
  to.kind = from.kind;
  if (from.kind == PolicyKind::kAssociation) to.association = from.association;
  if (from.kind == PolicyKind::kQos) to.qos = from.qos;
  if (from.kind == PolicyKind::kLicense) to.license = from.license;
  if (from.kind == PolicyKind::kTopology) to.topology = from.topology;
  if (from.kind == PolicyKind::kPool) to.pool = from.pool;
  if (from.kind == PolicyKind::kScheduling) to.scheduling = from.scheduling;
  to.license.used = 0;
  used_of(to).clear();
  return to;
}

// Refuses if the account has users or sub-accounts.
Result check_account_is_empty(const PolicyTable& policies, const std::string& account) {
  const auto next = policies.all().upper_bound(key_named(PolicyKind::kAssociation, account));
  if (next != policies.all().end() && next->second.association.account == account)
    return refuse(code::kAccountHasUser(account, next->second.association.user));
  for (const auto& [key, policy] : policies.all())
    if (policy.association.parent == account)
      return refuse(code::kAccountHasSubAccount(account, policy.association.account));
  return {};
}

CodedText not_defined(const Policy& policy) {
  const Association& of = policy.association;
  if (policy.kind == PolicyKind::kQos) return code::kQosNotDefined(policy.qos.name);
  if (policy.kind == PolicyKind::kLicense) return code::kLicenseNotDefined(policy.license.name);
  if (policy.kind == PolicyKind::kTopology) return code::kTopologyNotDefined();
  if (policy.kind == PolicyKind::kPool) return code::kPoolNotDefined(policy.pool->name);
  return of.user.empty() ? code::kAccountNotDefined(of.account)
                         : code::kAssociationNotDefined(of.account, of.user);
}

// Takes a QOS out of the lists of accounts and QOS. Refuses if jobs would get it by default.
Result unlist_qos(ApplyContext& context, const std::string& name) {
  PolicyTable& policies = context.tables.policies;
  for (const auto& [queue_name, queue] : context.tables.queues)
    if (queue.limits_qos == name) return refuse(code::kQosUsedByQueue(queue_name, name));
  std::vector<std::string> listing;
  for (const auto& [key, policy] : policies.all()) {
    context.count_progress();
    const Association& of = policy.association;
    if (of.default_qos == name || (!of.qos.empty() && of.qos.front() == name))
      return refuse(code::kQosUsedAsDefault(name, key));
    if (is_one_of(of.qos, name) || is_one_of(policy.qos.preempts, name)) listing.push_back(key);
  }
  for (const std::string& key : listing) {
    Policy& policy = *policies.find(key);
    std::vector<std::string>& list =
        policy.kind == PolicyKind::kQos ? policy.qos.preempts : policy.association.qos;
    list.erase(std::remove(list.begin(), list.end(), name), list.end());
    context.touch(policy);
  }
  return {};
}

// Makes the first of a user's remaining accounts the default.
void choose_default_account(ApplyContext& context, const std::string& user) {
  PolicyTable& policies = context.tables.policies;
  const auto is_of_user = [&](const auto& entry) {
    context.count_progress();
    return entry.second.association.user == user;
  };
  const auto first = std::find_if(policies.all().begin(), policies.all().end(), is_of_user);
  if (first == policies.all().end()) return;
  Policy next = first->second;
  next.association.is_default = true;
  context.touch(policies.put(std::move(next)));
}

Result remove(ApplyContext& context, const Policy& policy) {
  PolicyTable& policies = context.tables.policies;
  const bool rules_of_04 = context.tables.follows(rule::kKeepDefaults);
  const Association& of = policy.association;
  if (policy.kind == PolicyKind::kAssociation && of.user.empty())
    if (Result r = check_account_is_empty(policies, of.account); r.status) return r;
  if (policy.kind == PolicyKind::kQos && rules_of_04)
    if (Result r = unlist_qos(context, policy.qos.name); r.status) return r;
  const std::string key = key_of(policy);
  context.policies_removed[key] = policy;
  policies.remove(key);
  if (policy.kind == PolicyKind::kTopology) locate_all_hosts(context);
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

// The same for the fields of 0.5.
void keep_preemption_fields(const Policy& old, Policy* policy) {
  policy->association.guaranteed_cpus = old.association.guaranteed_cpus;
  policy->association.guaranteed_gpus = old.association.guaranteed_gpus;
  // A new number of shares replaces Fairshare=parent.
  policy->association.parent_shares =
      old.association.parent_shares && old.association.shares == policy->association.shares;
  policy->qos.preempts = old.qos.preempts;
  policy->qos.min_run_s = old.qos.min_run_s;
}

void keep_omitted_fields(const PolicyControl& control, const Policy& old, Policy* policy) {
  used_of(*policy) = used_of(old);
  if (!control.with_job_limits) keep_minimum_sizes(old.qos, &policy->qos);
  if (!control.complete) keep_newer_fields(old, policy);
  if (!control.with_preemption) keep_preemption_fields(old, policy);
  if (!control.with_resource_limits) keep_resource_limits(old, policy);
  if (!control.with_job_limits) keep_job_limits(old, policy);
}

Result check_pool_change(const Tables& tables, const Policy& policy, bool removes) {
  const std::vector<Pool> one = {policy.pool}, none;
  if (!removes)
    if (Result r = check_policy(tables, tables.policies, policy, {}); r.status) return r;
  std::string culprit;
  return check_pool_changes(tables, removes ? none : one, removes ? one : none, &culprit);
}

}  // namespace

Result check_policy(const Tables& tables, const PolicyTable& policies, const Policy& policy,
                    const CycleTest& closes_cycle) {
  tables.count_progress(1 + policy.association.qos.size() + policy.qos.preempts.size() +
                        policy.pool->max_hosts);
  if (Result r = check_budgets(budgets_of(policy)); r.status) return r;
  for (const auto* const budgets : {&policy.association.job_budgets, &policy.qos.job_budgets})
    if (Result r = check_budgets(*budgets); r.status) return r;
  if (Result r = check_queue_limits(policy.association); r.status) return r;
  if (Result r = check_resource_limits(policy); r.status) return r;
  if (std::max({policy.association.description.size(), policy.association.organization.size(),
                policy.qos.description.size()}) > kMaxDescriptionBytes)
    return refuse(code::kPolicyDescriptionTooLong(kMaxDescriptionBytes));
  switch (policy.kind) {
    case PolicyKind::kAssociation: return check_account(tables, policies, policy.association);
    case PolicyKind::kQos:
      if (!is_good_name(policy.qos.name)) return refuse(code::kInvalidQosName());
      return check_qos_preemption(policies, policy.qos, closes_cycle);
    case PolicyKind::kLicense:
      if (!is_qualified_name(policy.license.name)) return refuse(code::kInvalidLicenseName());
      return {};
    case PolicyKind::kScheduling: {
      const CodedText why = check_scheduling(policy.scheduling);
      return why.empty() ? Result() : refuse(why);
    }
    case PolicyKind::kTopology:
    case PolicyKind::kPool: {
      const CodedText why =
          policy.kind == PolicyKind::kPool
              ? check_pool(policy.pool)
              : check_topology(policy.topology, [&tables] { tables.count_progress(); });
      return why.empty() ? Result() : refuse(why);
    }
  }
  return refuse(code::kUnknownPolicyKind());
}

Result control_policy(ApplyContext& context, const Command& command, const PolicyControl& control) {
  const bool is_delegated = !has_right(command.who, right_for(control));
  if (is_delegated && !(command.who.with_roles && control.policy.kind == PolicyKind::kAssociation))
    return refuse(code::kPolicyChangeDenied());
  const bool is_topology = control.policy.kind == PolicyKind::kTopology;
  const bool is_pool = control.policy.kind == PolicyKind::kPool;
  // A scheduler signs the credentials of a pool's hosts, so it must not define pools too.
  if (is_pool && command.who.role == Role::kScheduler) return refuse(code::kPoolChangeDenied());
  PolicyTable& policies = context.tables.policies;
  Policy wanted = trimmed(control.policy);
  const std::string key = key_of(wanted);
  const Policy* const there = policies.find(key);
  if (wanted.kind == PolicyKind::kScheduling) {
    if (control.remove) return refuse(code::kSchedulingNotRemovable());
    // A scheduler offers only initial settings, so that a failover changes nothing.
    if (there != nullptr && command.who.role == Role::kScheduler)
      return refuse(code::kSchedulingAlreadyStored());
  }
  if (there != nullptr && !control.remove) keep_omitted_fields(control, *there, &wanted);
  if (is_delegated) {
    Result denial = check_delegation(context.tables, command.who, control, wanted.association);
    if (denial.status != 0) return denial;
  }
  if (there == nullptr && control.remove) return refuse(not_defined(wanted));
  const Index seen = control.policy.modify_index;
  if (seen != 0 && (there == nullptr || there->modify_index != seen))
    return refuse(code::kPolicyChanged(key));
  if (is_pool)
    if (Result r = check_pool_change(context.tables, wanted, control.remove); r.status) return r;
  if (control.remove) return remove(context, wanted);
  settle_counting(context.tables, there, &wanted);
  const CycleTest closes_cycle = cycle_test_for(context.tables, wanted.qos);
  if (Result r = check_policy(context.tables, policies, wanted, closes_cycle); r.status) return r;
  if (wanted.kind == PolicyKind::kAssociation && wanted.association.user.empty())
    if (Result r = check_guarantees(policies, &wanted.association); r.status) return r;
  const size_t most = is_delegated ? kMaxPolicies / 10 * 9 : kMaxPolicies;  // root keeps room
  if (there == nullptr && policies.all().size() >= most)
    return refuse(code::kTooManyPolicies(most));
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
  take_over_status(context, &wanted);
  const bool may_withdraw = there != nullptr && wanted.kind == PolicyKind::kAssociation &&
                            of.user.empty() && context.tables.follows(rule::kQosWithdrawnBelow);
  const std::string account = of.account;
  const auto granted =
      may_withdraw ? granted_qos(context.tables, account) : std::vector<std::string>();
  context.touch(policies.put(std::move(wanted), [&context] { context.count_progress(); }));
  if (may_withdraw) withdraw_qos_below(context, account, granted);
  if (is_topology) locate_all_hosts(context);
  if (control.reset_used) reset_used(context, key);
  return {};
}

}  // namespace xce::state
