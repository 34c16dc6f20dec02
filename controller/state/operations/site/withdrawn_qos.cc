#include "controller/state/operations/site/withdrawn_qos.h"

#include <algorithm>
#include <set>
#include <utility>

#include "model/accounting/inheritance.h"

namespace xce::state {
namespace {

void withdraw_from_record(ApplyContext& context, const std::string& key,
                          const std::set<std::string>& lost) {
  context.count_progress();
  PolicyTable& policies = context.tables.policies;
  const auto is_lost = [&lost](const std::string& name) { return lost.count(name) != 0; };
  const Association& old = policies.find(key)->association;
  if (!is_lost(old.default_qos) && std::none_of(old.qos.begin(), old.qos.end(), is_lost)) return;
  Policy policy = *policies.find(key);
  Association& of = policy.association;
  if (is_lost(of.default_qos)) of.default_qos.clear();
  of.qos.erase(std::remove_if(of.qos.begin(), of.qos.end(), is_lost), of.qos.end());
  if (of.qos.empty() && !old.qos.empty()) {
    const AccountChain above =
        account_chain(policies.all(), of.user.empty() ? of.parent : of.account, "");
    if (allowed_qos(above).size() > 1) of.qos = {default_qos(above)};
  }
  context.touch(policies.put(std::move(policy)));
}

void withdraw_from_tree(ApplyContext& context, const std::string& account,
                        const std::set<std::string>& lost) {
  const PolicyTable& policies = context.tables.policies;
  std::vector<std::string> members;
  for (auto next = policies.all().upper_bound(association_key(account));
       next != policies.all().end() && next->second.association.account == account; ++next)
    members.push_back(next->first);
  for (const std::string& key : members) withdraw_from_record(context, key, lost);
  for (const std::string& child : policies.sub_accounts_of(account)) {
    withdraw_from_record(context, association_key(child), lost);
    withdraw_from_tree(context, child, lost);
  }
}

}  // namespace

std::vector<std::string> granted_qos(const Tables& tables, const std::string& account) {
  const auto& all = tables.policies.all();
  const AccountChain chain = account_chain(all, account, "");
  std::vector<std::string> names = allowed_qos(chain);
  if (!names.empty()) return names;
  for (auto next = all.lower_bound("qos ");
       next != all.end() && next->second.kind == PolicyKind::kQos; ++next) {
    tables.count_progress();
    if (is_qos_granted(chain, next->second.qos)) names.push_back(next->second.qos.name);
  }
  return names;
}

void withdraw_qos_below(ApplyContext& context, const std::string& account,
                        const std::vector<std::string>& granted_before) {
  std::set<std::string> lost(granted_before.begin(), granted_before.end());
  for (const std::string& name : granted_qos(context.tables, account)) lost.erase(name);
  if (!lost.empty()) withdraw_from_tree(context, account, lost);
}

}  // namespace xce::state
