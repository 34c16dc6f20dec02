#include "controller/state/tables/policy_table.h"

#include <algorithm>
#include <utility>

#include "model/access/roles.h"
#include "model/configuration/pool_rules.h"
#include "model/configuration/topology_check.h"
#include "model/types/host_names.h"

namespace xce::state {

std::string key_named(PolicyKind kind, const std::string& name, const std::string& user) {
  Policy policy;
  policy.kind = kind;
  policy.association.account = policy.qos.name = policy.license.name = name;
  policy.association.user = user;
  if (kind == PolicyKind::kPool) {
    Pool pool;
    pool.name = name;
    policy.pool = std::move(pool);
  }
  return key_of(policy);
}

Policy* PolicyTable::find(const std::string& key) {
  const auto it = all_.find(key);
  return it == all_.end() ? nullptr : &it->second;
}
const Policy* PolicyTable::find(const std::string& key) const {
  const auto it = all_.find(key);
  return it == all_.end() ? nullptr : &it->second;
}

const Association* PolicyTable::account(const std::string& name) const { return member(name, ""); }
const Association* PolicyTable::member(const std::string& account, const std::string& user) const {
  const Policy* const policy = find(key_named(PolicyKind::kAssociation, account, user));
  return policy == nullptr ? nullptr : &policy->association;
}
const Qos* PolicyTable::qos(const std::string& name) const {
  const Policy* const found = find(key_named(PolicyKind::kQos, name));
  return found == nullptr ? nullptr : &found->qos;
}
const License* PolicyTable::license(const std::string& name) const {
  const Policy* const found = find(key_named(PolicyKind::kLicense, name));
  return found == nullptr ? nullptr : &found->license;
}
const Pool* PolicyTable::pool(const std::string& name) const {
  const Policy* const found = find(key_named(PolicyKind::kPool, name));
  return found == nullptr ? nullptr : &found->pool.get();
}
std::vector<const Pool*> PolicyTable::pools() const {
  std::vector<const Pool*> all;
  all.reserve(pool_hosts_.size());
  for (const auto& [name, hosts] : pool_hosts_) all.push_back(pool(name));
  return all;
}
const Pool* PolicyTable::pool_of_host(const std::string& host) const {
  const auto it = pools_of_hosts_.find(host);
  return it == pools_of_hosts_.end() ? nullptr : &it->second->pool.get();
}
std::string PolicyTable::default_account(const std::string& user) const {
  const auto it = defaults_.find(user);
  return it == defaults_.end() ? "" : it->second;
}

std::vector<std::string> PolicyTable::accounts_in(const AccountIndex& index,
                                                  const std::string& name) {
  std::vector<std::string> accounts;
  for (auto it = index.lower_bound({name, ""}); it != index.end() && it->first == name; ++it)
    accounts.push_back(it->second);
  return accounts;
}
std::vector<std::string> PolicyTable::accounts_of(const std::string& user) const {
  return accounts_in(members_, user);
}
std::vector<std::string> PolicyTable::sub_accounts_of(const std::string& account) const {
  return accounts_in(children_, account);
}
std::vector<std::string> PolicyTable::coordinated_by(const std::string& user_or_group) const {
  return accounts_in(coordinators_, user_or_group);
}
bool PolicyTable::has_coordinating_groups() const {
  const auto first = coordinators_.lower_bound({std::string(1, authz::kGroupPrefix), ""});
  return first != coordinators_.end() && first->first[0] == authz::kGroupPrefix;
}

void PolicyTable::index_association(const Association& of, bool add) {
  ++association_changes_;
  const auto index = [&](AccountIndex* pairs, const std::string& name) {
    if (!add)
      pairs->erase({name, of.account});
    else if (!name.empty())
      pairs->emplace(name, of.account);
  };
  index(&members_, of.user);
  if (!of.user.empty()) return;
  index(&children_, of.parent);
  for (const std::string& holder : of.coordinators) index(&coordinators_, holder);
}

std::string_view PolicyTable::rack_of(const std::string& host) const {
  const auto it = racks_.find(host);
  return it == racks_.end() ? std::string_view() : topology_->racks[it->second].location;
}

void PolicyTable::index_topology(Rare<Topology> topology, const std::function<void()>& on_host) {
  topology_ = std::move(topology);
  racks_.clear();
  for (size_t rack = 0; rack < topology_->racks.size(); ++rack) {
    const absl::StatusOr<HostNames> names = HostNames::parse(topology_->racks[rack].hosts);
    if (!names.ok()) continue;
    for (std::string& host : names->expand(kMaxTopologyHosts - racks_.size())) {
      if (on_host) on_host();
      racks_.emplace(std::move(host), rack);
    }
  }
}

Policy& PolicyTable::put(Policy policy, const std::function<void()>& on_host) {
  const std::string key = key_of(policy);
  const Association& of = policy.association;
  const Policy* const old = find(key);
  const bool moves = policy.kind == PolicyKind::kAssociation &&
                     (old == nullptr || old->association.parent != of.parent);
  const uint64_t tree = account_tree_ + (moves ? 1 : 0);
  remove(key);
  account_tree_ = tree;
  ++counts_.at(static_cast<size_t>(policy.kind));
  if (policy.kind == PolicyKind::kTopology) index_topology(policy.topology, on_host);
  if (policy.kind == PolicyKind::kAssociation) index_association(of, true);
  if (of.is_default && !of.user.empty()) defaults_[of.user] = of.account;
  const auto used = used_.find(policy.license.name);
  policy.license.used = used == used_.end() ? 0 : static_cast<uint32_t>(used->second);
  Policy& stored = all_[key] = std::move(policy);
  if (stored.kind != PolicyKind::kPool) return stored;
  std::set<std::string>& hosts = pool_hosts_[stored.pool->name];
  for (std::string& host : host_names_of(stored.pool)) {
    if (on_host) on_host();
    pools_of_hosts_[host] = &stored;
    hosts.insert(std::move(host));
  }
  return stored;
}

void PolicyTable::remove(const std::string& key) {
  const auto it = all_.find(key);
  if (it == all_.end()) return;
  const Association& of = it->second.association;
  --counts_[static_cast<size_t>(it->second.kind)];
  if (it->second.kind == PolicyKind::kTopology) index_topology({}, {});
  if (it->second.kind == PolicyKind::kAssociation) {
    ++account_tree_;
    index_association(of, false);
  }
  if (it->second.kind == PolicyKind::kPool) {
    // While a configuration is stored, another pool may already have taken over a name.
    for (const std::string& host : hosts_of_pool(it->second.pool->name))
      if (pool_of_host(host) == &it->second.pool.get()) pools_of_hosts_.erase(host);
    pool_hosts_.erase(it->second.pool->name);
  }
  if (of.is_default && default_account(of.user) == of.account) defaults_.erase(of.user);
  all_.erase(it);
}

void PolicyTable::use_licenses(const JobSpec& spec, int sign) {
  for (const Gres& license : spec.options->licenses) {
    uint64_t& used = used_[license.name];
    used += int64_t{sign} * license.count;
    if (Policy* const policy = find(key_named(PolicyKind::kLicense, license.name)))
      policy->license.used = static_cast<uint32_t>(used);
    if (used == 0) used_.erase(license.name);
  }
}

bool PolicyTable::licenses_free(const JobSpec& spec) const {
  return std::all_of(
      spec.options->licenses.begin(), spec.options->licenses.end(), [this](const Gres& wanted) {
        const License* const has = license(wanted.name);
        return has != nullptr && uint64_t{has->used} + has->elsewhere + wanted.count <= has->total;
      });
}

}  // namespace xce::state
