#include "slurm/commands/accounts.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/base/status_macros.h"
#include "model/accounting/queue_limits.h"
#include "model/accounting/quota.h"
#include "model/configuration/records.h"
#include "model/json/json.h"
#include "model/text/parse.h"
#include "slurm/cluster_name.h"
#include "slurm/commands/account_partitions.h"
#include "slurm/commands/account_roles.h"
#include "slurm/display/format.h"
#include "slurm/stored_names.h"
#include "submission/slurm/words.h"

namespace xce::slurm {
namespace {

using cli::Setting;
using Words = std::vector<std::string>;

constexpr AccountEntity kAccountEntities[] = {
    {AccountEntity::kUser, "users", "User(s)"},
    {AccountEntity::kAccount, "accounts", "Account(s)"},
    {AccountEntity::kAssociation, "associations", "Association(s)"},
    {AccountEntity::kQos, "qos", "QOS(s)"},
    {AccountEntity::kCluster, "clusters", "Cluster(s)"},
    {AccountEntity::kCoordinator, "coordinators", "Coordinator(s)"},
};

bool is_listed_in(const Words& list, const std::string& name) {
  return std::find(list.begin(), list.end(), name) != list.end();
}
bool is_one_of(const Words& list, const std::string& name) {
  return list.empty() || is_listed_in(list, name);
}

// Whether the setting's key is `key`, or at least its first `letters` letters.
bool has_key(const Setting& setting, const char* key, size_t letters = 3) {
  return setting.key.size() >= letters && begins_with(key, setting.key);
}

bool has_names(const AccountRequest& request, const Policy& policy) {
  const Association& of = policy.association;
  const bool association = policy.kind == PolicyKind::kAssociation;
  switch (request.entity->kind) {
    case AccountEntity::kUser:
      return association && !of.user.empty() && is_one_of(request.names, of.user) &&
             is_one_of(request.accounts, of.account);
    case AccountEntity::kAccount:
      return association && (of.user.empty() || request.associations) &&
             is_one_of(request.names, of.account) && is_one_of(request.users, of.user);
    case AccountEntity::kAssociation:
      return association && is_one_of(request.users, of.user) &&
             is_one_of(request.accounts, of.account);
    case AccountEntity::kQos:
      return policy.kind == PolicyKind::kQos && is_one_of(request.names, policy.qos.name);
    case AccountEntity::kCluster:
    case AccountEntity::kCoordinator: return false;
  }
  return false;
}

// The values of a record that a condition compares.
absl::StatusOr<Words> values_for(const Setting& condition, const Policy& policy,
                                 const AccountTable& table) {
  const Association& of = policy.association;
  if (has_key(condition, "Descriptions"))
    return Words{policy.kind == PolicyKind::kQos ? policy.qos.description : of.description};
  if (policy.kind == PolicyKind::kAssociation) {
    if (has_key(condition, "QosLevel")) return table.usable_qos(table.chain(of));
    if (has_key(condition, "DefaultQOS", 8)) return Words{default_qos(table.chain(of))};
    if (has_key(condition, "DefaultAccount", 8)) return Words{table.default_account(of.user)};
    if (has_key(condition, "Organizations")) return Words{of.organization};
    if (is_partition_key(condition)) return partitions_of(of);
    if (has_key(condition, "Parents", 4) && of.user.empty() && of.account == "root") return Words();
    if (has_key(condition, "Parents", 4))
      return Words{!of.user.empty() ? of.account : of.parent.empty() ? "root" : of.parent};
  }
  return absl::InvalidArgumentError("Unknown condition: " + condition.key);
}

bool removes_qos(const Setting& setting) {
  return setting.key.find('-') != std::string::npos ||
         ("," + setting.value).find(",-") != std::string::npos;
}

absl::Status apply_settings(const std::vector<Setting>& settings, const AccountTable& table,
                            Policy* policy) {
  Association& of = policy->association;
  for (const Setting& setting : settings) {
    if (setting.value.empty() &&
        (begins_with(setting.key, "Max") || begins_with(setting.key, "Grp")))
      return absl::InvalidArgumentError(setting.key + " is empty; give a limit, or -1 for none");
    AccountChain above = table.chain(of);
    above.erase(above.begin());
    cli::InheritedQos inherited{allowed_qos(above), default_qos(above)};
    if (inherited.allowed.empty())
      inherited.allowed = removes_qos(setting) ? table.usable_qos(above) : Words{kNormalQos};
    const absl::Status taken = policy->kind == PolicyKind::kQos
                                   ? take_setting(setting, &policy->qos)
                                   : take_setting(setting, &of, inherited);
    if (!taken.ok())
      return absl::InvalidArgumentError(
          absl::StrCat("Unknown option: ", setting.key, "=", setting.value, ": ", taken.message()));
  }
  const Words allowed = allowed_qos(table.chain(of));
  if (of.default_qos.empty() || is_one_of(allowed, of.default_qos)) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat(key_of(*policy), " would not have access to its default QOS ", of.default_qos));
}

// Whether the user's jobs count against any quota, which Slurm would apply to each partition.
bool is_limited(const Association& of, const AccountTable& table) {
  return !of.queue_limits.empty() || has_limits(user_quota(table.chain(of)));
}

// Gives each partition of a new record the limits that the command names.
void limit_each_partition(Association* of) {
  if (of->queues.size() < 2 || !has_limits(of->quota)) return;
  for (const std::string& queue : of->queues) add_queue_quota(queue, &of->queue_limits) = of->quota;
  of->quota = {};
}

// What adding `wanted` with its `settings` changes in the record that is `there`, if anything.
absl::StatusOr<std::optional<Policy>> added_again(const Policy& wanted,
                                                  const std::vector<Setting>& settings,
                                                  const AccountTable& table, Policy there,
                                                  Words* warnings) {
  const Association& asked = wanted.association;
  Association& of = there.association;
  const Words partitions = partitions_of(of), asked_partitions = partitions_of(asked);
  const auto is_new = [&](const std::string& name) { return !is_listed_in(partitions, name); };
  const auto first_new = std::find_if(asked_partitions.begin(), asked_partitions.end(), is_new);
  const bool has_new_partition = first_new != asked_partitions.end();
  const Policy old = with_partition(there, has_new_partition ? *first_new : asked_partitions[0]);
  Policy merged = old;
  RETURN_IF_ERROR(apply_settings(settings, table, &merged));
  merged.association.queues = old.association.queues;
  merged.association.is_default = of.is_default;
  if (!has_new_partition) {
    if (json_of(merged) != json_of(old))
      warnings->push_back(key_of(there) + " exists and keeps its settings; use 'modify'");
    return std::optional<Policy>();
  }
  if (!share_all_but_limits(merged.association, of))
    return absl::InvalidArgumentError(absl::StrCat(
        key_of(there),
        " has the same QOS, shares and budgets in all partitions; add the partition without "
        "those, and change them with 'modify user'"));
  const bool has_own_limits = is_limited(of, table) || is_limited(asked, table);
  if (!has_own_limits && of.queues.empty()) return std::optional<Policy>();
  Association shared = asked;
  shared.qos = of.qos;
  shared.budgets = of.budgets;
  shared.job_budgets = of.job_budgets;
  if (!share_all_but_limits(shared, asked))
    warnings->push_back(key_of(there) + " has the same QOS and budgets in all partitions");
  Association extended = of;
  add_partitions(asked, &extended);
  if (has_own_limits) of = extended;
  of.queues = extended.queues;
  of.is_default = of.is_default || asked.is_default;
  return std::optional(std::move(there));
}

absl::StatusOr<std::vector<Policy>> added(const AccountRequest& request, const AccountTable& table,
                                          Words* warnings) {
  const AccountEntity::Kind kind = request.entity->kind;
  std::vector<Setting> settings = request.conditions;
  settings.insert(settings.end(), request.settings.begin(), request.settings.end());
  Words accounts = request.accounts;
  for (const Setting& setting : settings)
    if (accounts.empty() && has_key(setting, "DefaultAccount", 8)) accounts = {setting.value};
  if (request.names.empty() || kind == AccountEntity::kAssociation ||
      (kind == AccountEntity::kUser && accounts.empty()))
    return absl::InvalidArgumentError(
        "specify what to add, e.g. 'add account lab' or 'add user ann account=lab'");
  std::vector<Policy> out;
  for (const std::string& name : request.names) {
    for (const Setting& setting : settings)
      if (has_key(setting, "DefaultAccount", 8) && !is_listed_in(accounts, setting.value) &&
          table.default_account(name) != setting.value)
        warnings->push_back(absl::StrCat("DefaultAccount is ignored for ", name,
                                         ", because it is not among the added accounts"));
    for (const std::string& account : kind == AccountEntity::kUser ? accounts : Words{name}) {
      Policy policy;
      policy.kind = kind == AccountEntity::kQos ? PolicyKind::kQos : PolicyKind::kAssociation;
      (kind == AccountEntity::kQos ? policy.qos.name : policy.association.account) = account;
      if (kind == AccountEntity::kUser) policy.association.user = name;
      RETURN_IF_ERROR(apply_settings(settings, table, &policy));
      if (!table.is_stored(key_of(policy))) {
        limit_each_partition(&policy.association);
        out.push_back(std::move(policy));
        continue;
      }
      ASSIGN_OR_RETURN(std::optional<Policy> more,
                       added_again(policy, settings, table, table.all().at(key_of(policy)),
                                   warnings));
      if (more) out.push_back(*std::move(more));
    }
  }
  return out;
}

// Whether each list of QOS below the first of `accounts` in the chain has all that it would inherit.
bool extends_inherited_lists(AccountChain chain, const Words& accounts) {
  while (!chain.empty() && !(chain[0]->user.empty() && is_listed_in(accounts, chain[0]->account))) {
    const Words& own = chain[0]->qos;
    chain.erase(chain.begin());
    Words inherited = allowed_qos(chain);
    if (inherited.empty()) inherited = {kNormalQos};
    const auto is_kept = [&own](const std::string& name) { return is_one_of(own, name); };
    if (!std::all_of(inherited.begin(), inherited.end(), is_kept)) return false;
  }
  return true;
}

// Slurm passes QOS+= and QOS-= on an account down to the lists that were themselves set with += or
// -=. XCE does not record how a list was set, so a removal reaches all lists, and an addition
// those that += could have made.
absl::Status pass_down(const AccountRequest& request, const AccountTable& table,
                       std::vector<Policy>* records) {
  std::vector<Setting> relative;
  for (const Setting& setting : request.settings)
    if (begins_with(setting.key, "QOS") && (setting.key.find_first_of("+-") != std::string::npos ||
                                            setting.value.find_first_of("+-") == 0))
      relative.push_back(setting);
  if (relative.empty() || request.entity->kind != AccountEntity::kAccount) return absl::OkStatus();
  Words changed_accounts;
  for (const Policy& policy : *records) changed_accounts.push_back(policy.association.account);
  for (const auto& [key, policy] : table.all()) {
    const Association& of = policy.association;
    if (of.qos.empty() || (of.user.empty() && is_listed_in(changed_accounts, of.account))) continue;
    const AccountChain chain = table.chain(of);
    if (std::none_of(chain.begin(), chain.end(), [&](const Association* link) {
          return is_listed_in(changed_accounts, link->account);
        }))
      continue;
    const bool follows = extends_inherited_lists(chain, changed_accounts);
    std::vector<Setting> passed;
    std::copy_if(relative.begin(), relative.end(), std::back_inserter(passed),
                 [follows](const Setting& one) { return follows || removes_qos(one); });
    if (passed.empty()) continue;
    records->push_back(policy);
    records->back().modify_index = 0;  // a removal above it has changed it already
    RETURN_IF_ERROR(apply_settings(passed, table, &records->back()));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<Policy>> modified(const AccountRequest& request,
                                             const AccountTable& table,
                                             std::vector<Policy> records) {
  if (request.settings.empty() && !request.reset_usage) {
    if (request.new_admin_level) return std::vector<Policy>();  // see changed_roles()
    return absl::InvalidArgumentError(
        "specify what to change, e.g. 'modify user ann set MaxJobs=5'");
  }
  for (Policy& policy : records) {
    const auto change = [&](Policy* one) { return apply_settings(request.settings, table, one); };
    RETURN_IF_ERROR(change_partitions(selected_partitions(request, policy.association),
                                      change, &policy));
    for (const Setting& setting : request.settings)
      if (has_key(setting, "DefaultAccount", 8) &&
          !table.is_stored(association_key(setting.value, policy.association.user)))
        return absl::InvalidArgumentError(
            absl::StrCat("user ", policy.association.user, " is not in account ", setting.value));
  }
  RETURN_IF_ERROR(pass_down(request, table, &records));
  return records;
}

// What a removal takes away with it: the users of an account, who go first.
std::vector<Policy> with_users(const std::vector<Policy>& chosen, const AccountTable& table) {
  std::vector<Policy> out;
  for (const Policy& one : chosen) {
    for (const auto& [key, other] : table.all())
      if (one.kind == PolicyKind::kAssociation && one.association.user.empty() &&
          other.association.account == one.association.account && !other.association.user.empty())
        out.push_back(other);
    if (table.is_stored(key_of(one))) out.push_back(one);
  }
  return out;
}

absl::StatusOr<std::vector<Policy>> selected(AccountRequest request, const AccountTable& table) {
  const auto is_empty = [](const Setting& one) { return cli::split_commas(one.value).empty(); };
  const auto is_nobody = [](const std::string& user) { return user.empty(); };
  if (request.names.empty() && request.accounts.empty() && !request.admin_level &&
      std::all_of(request.users.begin(), request.users.end(), is_nobody) &&
      std::all_of(request.conditions.begin(), request.conditions.end(), is_empty))
    return absl::InvalidArgumentError(
        "specify which records to change, e.g. 'modify account lab' or 'delete user ann'");
  request.associations = false;
  std::vector<Policy> out;
  for (const auto& [key, policy] : table.all()) {
    ASSIGN_OR_RETURN(const bool meant, request.selects(policy, table));
    if (meant && !selected_partitions(request, policy.association).empty())
      out.push_back(policy);
  }
  return out;
}

// Leaving out a selector would apply the change to more records.
absl::Status check_selectors(const AccountRequest& request, AccountChange change) {
  if (!request.foreign_selector.empty())
    return absl::InvalidArgumentError("Unknown condition: " + request.foreign_selector);
  if (!request.empty_selector.empty())
    return absl::InvalidArgumentError(request.empty_selector + " names nothing");
  if (change != AccountChange::kModify && is_listed_in(request.users, ""))
    return absl::InvalidArgumentError("'user=' names nothing");
  if (change == AccountChange::kAdd && request.entity->kind == AccountEntity::kAccount &&
      !request.users.empty())
    return absl::InvalidArgumentError("to add users, use 'add user NAME account=ACCOUNT'");
  return check_clusters(absl::StrJoin(request.clusters, ","));
}

}  // namespace

AccountTable::AccountTable(const std::vector<Policy>& all) {
  for (const Policy& policy : all) {
    if (!is_accounting(policy.kind)) continue;
    all_.emplace(key_of(policy), policy);
    if (policy.association.is_default)
      default_accounts_[policy.association.user] = policy.association.account;
  }
  Policy normal;
  normal.kind = PolicyKind::kQos;
  normal.qos.name = kNormalQos;
  normal_is_stored_ = !all_.emplace(key_of(normal), normal).second;
}

bool AccountTable::is_stored(const std::string& key) const {
  return key == absl::StrCat("qos ", kNormalQos) ? normal_is_stored_ : all_.count(key) != 0;
}

AccountChain AccountTable::chain(const Association& of) const {
  AccountChain chain = account_chain(all_, of.user.empty() ? of.parent : of.account, "");
  chain.insert(chain.begin(), &of);
  return chain;
}

Words AccountTable::usable_qos(const AccountChain& chain) const {
  Words names = allowed_qos(chain);
  std::sort(names.begin(), names.end());
  if (!names.empty()) return names;
  for (auto it = all_.lower_bound("qos "); it != all_.end(); ++it)
    if (is_qos_granted(chain, it->second.qos)) names.push_back(it->second.qos.name);
  return names;
}

std::string AccountTable::default_account(const std::string& user) const {
  const auto found = default_accounts_.find(user);
  return found == default_accounts_.end() ? "" : found->second;
}

absl::StatusOr<AccountRequest> AccountRequest::of(const Words& words) {
  AccountRequest request;
  for (const AccountEntity& entity : kAccountEntities)
    if (!words.empty() && words[0].size() > 2 && begins_with(entity.name, words[0]))
      request.entity = &entity;
  if (request.entity == nullptr)
    return absl::InvalidArgumentError(
        "missing or unknown entity; specify user, account, association, coordinator, qos or "
        "cluster");
  const AccountEntity::Kind kind = request.entity->kind;
  const bool lists_users = kind == AccountEntity::kUser || kind == AccountEntity::kCoordinator;
  bool setting = false;  // after "set"
  for (size_t i = 1; i < words.size(); ++i) {
    const auto add = [&](const std::string& list, Words* to) {
      const Words names = cli::split_commas(list);
      const bool is_foreign = to == &request.names ? kind == AccountEntity::kAssociation
                                                   : kind == AccountEntity::kQos;
      if (names.empty()) request.empty_selector = "'" + words[i] + "'";
      if (is_foreign) request.foreign_selector = words[i];
      to->insert(to->end(), names.begin(), names.end());
    };
    const Setting one = cli::read_setting(words[i]);
    if (words[i].find('=') == std::string::npos) {
      if (cli::same_word(words[i], "set") || cli::same_word(words[i], "where"))
        setting = cli::same_word(words[i], "set");
      else if (has_key(one, "WithAssociations", 5))
        request.associations = true;
      else if (has_key(one, "WOPLimits", 4))
        request.own_limits_only = true;
      else if (has_key(one, "WithCoordinators", 5))
        request.coordinators = true;
      else if (setting)
        return absl::InvalidArgumentError("Unknown option: " + words[i]);
      else if (!has_key(one, "Tree", 4) && !has_key(one, "WithDeleted", 5) &&
               !has_key(one, "WOPInfo", 4))
        add(words[i], &request.names);
    } else if (has_key(one, "Format")) {
      absl::StrAppend(&request.format, request.format.empty() ? "" : ",", one.value);
    } else if (kind == AccountEntity::kUser && has_key(one, "AdminLevel", 2)) {
      ASSIGN_OR_RETURN(const SiteRole level, cli::parse_admin_level(one.value));
      (setting ? request.new_admin_level : request.admin_level) = level;
    } else if (setting && has_key(one, "RawUsage")) {
      if (one.value != "0") return absl::InvalidArgumentError("RawUsage can only be set to 0");
      request.reset_usage = true;
    } else if (setting) {
      request.settings.push_back(one);
    } else if (has_key(one, "Names", 1)) {
      add(one.value, &request.names);
    } else if (has_key(one, "Users", 1) &&
               (!one.value.empty() || lists_users || kind == AccountEntity::kQos)) {
      add(one.value, kind == AccountEntity::kUser ? &request.names : &request.users);
    } else if (has_key(one, "Users", 1)) {
      request.users.emplace_back();  // the accounts themselves
    } else if (has_key(one, "Accounts", 2) || has_key(one, "Acct", 4)) {
      add(one.value, kind == AccountEntity::kAccount ? &request.names : &request.accounts);
    } else if (kind == AccountEntity::kQos && has_key(one, "QosLevel")) {
      add(one.value, &request.names);
    } else if (has_key(one, "Clusters")) {
      request.clusters = cli::split_commas(one.value);
    } else {
      request.conditions.push_back(one);
    }
  }
  return request;
}

void AccountRequest::use_stored_names(const std::vector<Policy>& all) {
  const StoredNames stored(all);
  stored.correct_accounts(&accounts);
  stored.correct(&conditions);
  stored.correct(&settings);
  if (entity->kind == AccountEntity::kQos) stored.correct_qos(&names);
  if (entity->kind == AccountEntity::kAccount) stored.correct_accounts(&names);
}

absl::StatusOr<bool> AccountRequest::selects(const Policy& policy,
                                             const AccountTable& table) const {
  if (!empty_selector.empty() || !has_names(*this, policy)) return false;
  bool meant = !admin_level || *admin_level == listed_role(access, policy.association.user);
  for (const Setting& condition : conditions) {
    ASSIGN_OR_RETURN(const Words values, values_for(condition, policy, table));
    const Words wanted = cli::split_commas(condition.value);
    meant =
        meant && (wanted.empty() ? values.empty() || values[0].empty()
                                 : std::find_first_of(values.begin(), values.end(), wanted.begin(),
                                                      wanted.end()) != values.end());
  }
  return meant;
}

bool is_removed(const AccountRequest& request, AccountChange change, const Policy& record) {
  return change == AccountChange::kRemove &&
         (request.entity->kind == AccountEntity::kAccount ||
          !selected_partitions(request, record.association).empty());
}

absl::StatusOr<std::vector<Policy>> changed(const AccountRequest& request, AccountChange change,
                                            const std::vector<Policy>& all, Words* warnings) {
  Words unread;
  if (warnings == nullptr) warnings = &unread;
  RETURN_IF_ERROR(check_selectors(request, change));
  const AccountTable table(all);
  std::vector<Policy> records;
  if (request.entity->kind == AccountEntity::kCoordinator) return records;  // see changed_roles()
  ASSIGN_OR_RETURN(records, change == AccountChange::kAdd ? added(request, table, warnings)
                                                          : selected(request, table));
  if (change == AccountChange::kRemove) {
    if (!request.settings.empty() || request.new_admin_level)
      return absl::InvalidArgumentError("delete does not accept a 'set' clause");
    for (Policy& policy : records) {
      const Words partitions = selected_partitions(request, policy.association);
      if (partitions.size() < partitions_of(policy.association).size())
        remove_partitions(partitions, &policy.association);
    }
    records = with_users(records, table);
  } else if (change == AccountChange::kModify) {
    ASSIGN_OR_RETURN(records, modified(request, table, std::move(records)));
  }
  // Once a cluster has a QOS, jobs and accounts can only name those that it has.
  const std::string normal = absl::StrCat("qos ", kNormalQos);
  bool needs_normal = false;
  for (Policy& policy : records) {
    policy.modify_index = 0;  // the order of several changes is no conflict
    const Association& of = policy.association;
    needs_normal = needs_normal || policy.kind == PolicyKind::kQos || !of.qos.empty() ||
                   !of.default_qos.empty();
  }
  if (needs_normal && change != AccountChange::kRemove && !table.is_stored(normal) &&
      std::none_of(records.begin(), records.end(),
                   [&](const Policy& policy) { return key_of(policy) == normal; }))
    records.insert(records.begin(), table.all().at(normal));
  return records;
}

}  // namespace xce::slurm
