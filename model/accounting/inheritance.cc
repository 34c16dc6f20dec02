#include "model/accounting/inheritance.h"

#include <algorithm>

#include "model/accounting/budget.h"
#include "model/accounting/queue_limits.h"
#include "model/accounting/quota.h"

namespace xce {

std::string association_key(const std::string& account, const std::string& user) {
  Policy policy;
  policy.association.account = account;
  policy.association.user = user;
  return key_of(policy);
}

AccountChain account_chain(const std::map<std::string, Policy>& policies,
                           const std::string& account, const std::string& user) {
  AccountChain chain;
  const auto add = [&](const std::string& name, const std::string& member) {
    const auto found = policies.find(association_key(name, member));
    if (found != policies.end()) chain.push_back(&found->second.association);
    return found != policies.end();
  };
  if (account.empty()) return chain;
  if (!user.empty()) add(account, user);
  const std::string* name = &account;
  while (!name->empty() && chain.size() < kMaxAccountDepth && add(*name, ""))
    name = &chain.back()->parent;
  return chain;
}

std::vector<std::string> allowed_qos(const AccountChain& chain) {
  for (const Association* const link : chain)
    if (!link->qos.empty()) return link->qos;
  return {};
}

std::string default_qos(const AccountChain& chain) {
  const std::vector<std::string> allowed = allowed_qos(chain);
  for (const Association* const link : chain) {
    if (link->default_qos.empty()) continue;
    if (allowed.empty() || std::count(allowed.begin(), allowed.end(), link->default_qos) != 0)
      return link->default_qos;
    break;
  }
  return allowed.empty() ? "" : allowed.front();
}

bool is_qos_granted(const AccountChain& chain, const Qos& qos) {
  const std::vector<std::string> allowed = allowed_qos(chain);
  if (!allowed.empty()) return std::count(allowed.begin(), allowed.end(), qos.name) != 0;
  return qos.for_everyone || qos.name == kNormalQos || qos.name == default_qos(chain);
}

Quota user_quota(const AccountChain& chain, const std::string& queue) {
  Quota quota;
  for (const Association* const link : chain)
    inherit_limits(link->user.empty() ? link->user_defaults : quota_in_queue(*link, queue), &quota);
  return quota;
}

std::vector<TimeBudget> job_budgets(const AccountChain& chain) {
  std::vector<TimeBudget> budgets;
  for (auto link = chain.rbegin(); link != chain.rend(); ++link)
    for (const TimeBudget& budget : (*link)->job_budgets)
      set_budget(budget.resource, budget.minutes, &budgets);
  return budgets;
}

}  // namespace xce
