#include "slurm/commands/accounts_show.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "common/base/status_macros.h"
#include "model/accounting/queue_limits.h"
#include "model/text/words.h"
#include "slurm/cluster_name.h"
#include "slurm/commands/account_partitions.h"
#include "slurm/commands/account_roles.h"
#include "slurm/display/account_row.h"
#include "slurm/display/budgets.h"
#include "slurm/display/format.h"
#include "slurm/display/rows.h"
#include "slurm/display/show.h"
#include "submission/slurm/words.h"

namespace xce::slurm {
namespace {

std::string lineage_of(const AccountChain& chain) {
  std::string lineage = "/";
  for (auto link = chain.rbegin(); link != chain.rend(); ++link) {
    const Association& of = **link;
    if (!of.user.empty())
      absl::StrAppend(&lineage, "0-", of.user, "/");
    else if (of.account != "root")
      absl::StrAppend(&lineage, of.account, "/");
  }
  return lineage;
}

// inherited: include the limits and QOS that come from the accounts above.
AccountRow row_of(const Policy& policy, const AccountTable& table, bool inherited) {
  if (policy.kind == PolicyKind::kQos) return limits_row(policy, {});
  const Association& of = policy.association;
  const AccountChain chain = inherited ? table.chain(of) : AccountChain{&of};
  AccountRow row = limits_row(policy, chain);
  row.default_account = table.default_account(of.user);
  if (inherited || !of.qos.empty()) row.qos_list = absl::StrJoin(table.usable_qos(chain), ",");
  const bool chosen = std::any_of(chain.begin(), chain.end(), [](const Association* link) {
    return !link->default_qos.empty();
  });
  row.default_qos = default_qos(chain);
  if (!chosen && row.default_qos == kNormalQos) row.default_qos.clear();
  row.queue = absl::StrJoin(of.queues, ",");
  row.lineage = lineage_of(table.chain(of));
  return row;
}

std::string limit_text(const Quota& quota, QuotaField field) {
  const std::optional<uint32_t> limit = shown_limit(quota, field);
  if (!limit) return "";
  if (field == &Quota::max_time_s) return long_duration(Facts(), *limit);
  if (field != &Quota::max_memory_mb && field != &Quota::max_job_memory_mb)
    return absl::StrCat(*limit);
  return *limit != 0 && *limit % 1024 == 0 ? absl::StrCat(*limit / 1024, "G")
                                           : absl::StrCat(*limit, "M");
}

std::string minimums_text(const Qos& qos) {
  std::vector<std::string> parts;
  for (const auto& [name, field] : cli::kMinimumSizes)
    if (qos.*field != 0) parts.push_back(absl::StrCat(name, "=", qos.*field));
  return absl::StrJoin(parts, ",");
}

// "cpu=100,gres/gpu=4".
std::string amounts_text(const Quota& quota, const cli::ResourceLimits& limits) {
  std::vector<std::string> parts;
  for (const cli::ResourceLimit& limit : limits)
    if (const std::string text = limit_text(quota, limit.field); !text.empty())
      parts.push_back(absl::StrCat(limit.name, "=", text));
  return absl::StrJoin(parts, ",");
}

std::string budget_text(const std::vector<TimeBudget>& budgets, const std::string& resource) {
  for (const TimeBudget& budget : budgets)
    if (budget.resource == resource)
      return resource == "wall" ? long_duration(Facts(), static_cast<int64_t>(budget.minutes * 60))
                                : absl::StrCat(budget.minutes);
  return "";
}

std::string guarantees_text(const AccountRow& row) {
  std::vector<std::string> parts;
  if (row.of.guaranteed_cpus != 0) parts.push_back(absl::StrCat("cpu=", row.of.guaranteed_cpus));
  if (row.of.guaranteed_gpus != 0)
    parts.push_back(absl::StrCat("gres/gpu=", row.of.guaranteed_gpus));
  return absl::StrJoin(parts, ",");
}

std::string coordinators_text(const AccountRow& row) {
  return absl::StrJoin(row.coordinators, ",",
                       [](std::string* out, const Coordination& one) { *out += one.name; });
}

#define TEXT(...) []([[maybe_unused]] const AccountRow& row) -> std::string { return __VA_ARGS__; }
#define GROUP(field) TEXT(limit_text(row.group, &Quota::field))
#define EACH(field) TEXT(limit_text(row.each, &Quota::field))
#define PER_USER(field) TEXT(limit_text(row.qos.each_user, &Quota::field))
constexpr auto kUnset = [](const AccountRow&) -> std::string { return ""; };
constexpr auto kShares =
    TEXT(row.of.parent_shares ? "parent" : absl::StrCat(std::max(row.of.shares, 1U)));
constexpr auto kJobAmounts = TEXT(amounts_text(row.each, cli::kJobResourceLimits));
constexpr auto kUserAmounts = TEXT(amounts_text(row.qos.each_user, cli::kGroupResourceLimits));

// An abbreviation means the first field that begins with it.
// In MiB, without a unit.
std::string group_memory_text(const AccountRow& row) {
  const std::optional<uint32_t> mb = shown_limit(row.group, &Quota::max_memory_mb);
  return mb ? absl::StrCat(*mb) : "";
}

constexpr Field<AccountRow> kAccountFields[] = {
    {"User", 0, "User", 10, TEXT(row.of.user)},
    {"Account", 0, "Account", 10, TEXT(row.of.account)},
    {"Acct", 0, "Account", 10, TEXT(row.of.account)},
    {"AdminLevel", 0, "Admin", 9, TEXT(row.admin_level)},
    {"Cluster", 0, "Cluster", 10, TEXT(cluster_name())},
    {"ControlHost", 0, "ControlHost", 15, kUnset},
    {"ControlPort", 0, "ControlPort", 12, kUnset},
    {"Coordinators", 0, "Coord Accounts", 20, coordinators_text},
    {"DefaultAccount", 0, "Def Acct", 10, TEXT(row.default_account)},
    {"DefaultQOS", 0, "Def QOS", 9, TEXT(row.default_qos)},
    {"DefaultWCKey", 0, "Def WCKey", 9, kUnset},
    {"Description", 0, "Descr", 20, description_text},
    {"Fairshare", 0, "Share", 9, kShares},
    {"Flags", 0, "Flags", 40, TEXT(row.qos.deny_on_limit ? "DenyOnLimit" : "")},
    {"GraceTime", 0, "GraceTime", 10, TEXT("00:00:00")},
    {"GrpCPUs", 0, "GrpCPUs", 8, GROUP(max_cpus)},
    {"GrpCPUMins", 0, "GrpCPUMins", 11, TEXT(budget_text(row.budgets, "cpu"))},
    {"GrpCPURunMins", 0, "GrpCPURunMins", 13, kUnset},
    {"GrpJobs", 0, "GrpJobs", 7, GROUP(max_running)},
    {"GrpJobsAccrue", 0, "GrpJobsAccrue", 13, kUnset},
    {"GrpMemory", 0, "GrpMem", 7, group_memory_text},
    {"GrpNodes", 0, "GrpNodes", 8, GROUP(max_hosts)},
    {"GrpSubmitJobs", 0, "GrpSubmit", 9, GROUP(max_submitted)},
    {"GrpTRES", 0, "GrpTRES", 13, TEXT(amounts_text(row.group, cli::kGroupResourceLimits))},
    {"GrpTRESMins", 0, "GrpTRESMins", 13, TEXT(budgets_text(row.budgets))},
    {"GrpTRESRunMins", 0, "GrpTRESRunMins", 13, kUnset},
    {"GrpWall", 0, "GrpWall", 11, TEXT(budget_text(row.budgets, "wall"))},
    {"GuaranteedTRES", 0, "GuaranteedTRES", 20, guarantees_text},
    {"ID", 0, "ID", 6, kUnset},
    {"LimitFactor", 0, "LimitFactor", 11, kUnset},
    {"MaxCPUsPerJob", 0, "MaxCPUs", 8, EACH(max_job_cpus)},
    {"MaxCPUsPerUser", 0, "MaxCPUsPU", 9, PER_USER(max_cpus)},
    {"MaxCPUsPU", 0, "MaxCPUsPU", 9, PER_USER(max_cpus)},
    {"MaxCPUMinsPerJob", 0, "MaxCPUMins", 11, TEXT(budget_text(row.job_budgets, "cpu"))},
    {"MaxJobs", 0, "MaxJobs", 7, EACH(max_running)},
    {"MaxJobsAccrue", 0, "MaxJobsAccrue", 13, kUnset},
    {"MaxJobsPA", 0, "MaxJobsPA", 9, kUnset},
    {"MaxJobsPerAccount", 0, "MaxJobsPA", 9, kUnset},
    {"MaxJobsPerUser", 0, "MaxJobsPU", 9, PER_USER(max_running)},
    {"MaxJobsPU", 0, "MaxJobsPU", 9, PER_USER(max_running)},
    {"MaxNodesPerJob", 0, "MaxNodes", 8, EACH(max_nodes)},
    {"MaxNodesPerUser", 0, "MaxNodesPU", 10, PER_USER(max_hosts)},
    {"MaxNodesPU", 0, "MaxNodesPU", 10, PER_USER(max_hosts)},
    {"MaxSubmitJobs", 0, "MaxSubmit", 9, EACH(max_submitted)},
    {"MaxSubmitJobsPerAccount", 0, "MaxSubmitPA", 11, kUnset},
    {"MaxSubmitJobsPerUser", 0, "MaxSubmitPU", 11, PER_USER(max_submitted)},
    {"MaxSubmitJobsPU", 0, "MaxSubmitPU", 11, PER_USER(max_submitted)},
    {"MaxSubmitPA", 0, "MaxSubmitPA", 11, kUnset},
    {"MaxSubmitPU", 0, "MaxSubmitPU", 11, PER_USER(max_submitted)},
    {"MaxTRESPerJob", 0, "MaxTRES", 13, kJobAmounts},
    {"MaxTRESMinsPerJob", 0, "MaxTRESMins", 13, TEXT(budgets_text(row.job_budgets))},
    {"MaxTRESPA", 0, "MaxTRESPA", 13, kUnset},
    {"MaxTRESPerAccount", 0, "MaxTRESPA", 13, kUnset},
    {"MaxTRESPerNode", 0, "MaxTRESPerNode", 14, kUnset},
    {"MaxTRESPerUser", 0, "MaxTRESPU", 13, kUserAmounts},
    {"MaxTRESPU", 0, "MaxTRESPU", 13, kUserAmounts},
    {"MaxTRESRunMinsPA", 0, "MaxTRESRunMinsPA", 22, kUnset},
    {"MaxTRESRunMinsPU", 0, "MaxTRESRunMinsPU", 22, kUnset},
    {"MaxWallDurationPerJob", 0, "MaxWall", 11, EACH(max_time_s)},
    {"MinTRESPerJob", 0, "MinTRES", 13, TEXT(minimums_text(row.qos))},
    {"Name", 0, "Name", 10, TEXT(row.qos.name)},
    {"Organization", 0, "Org", 20, organization_text},
    {"ParentName", 0, "ParentName", 10, parent_text},
    {"Partition", 0, "Partition", 10, TEXT(row.queue)},
    {"Preempt", 0, "Preempt", 10, TEXT(absl::StrJoin(row.qos.preempts, ","))},
    {"PreemptExemptTime", 0, "PreemptExemptTime", 19,
     TEXT(row.qos.min_run_s == 0 ? "" : long_duration(Facts(), row.qos.min_run_s))},
    {"PreemptMode", 0, "PreemptMode", 11, TEXT("cluster")},
    {"Priority", 0, "Priority", 10,
     TEXT(row.qos.name.empty() ? "" : absl::StrCat(row.qos.priority))},
    {"QosLevel", 0, "QOS", 20, TEXT(row.qos_list)},
    {"RPC", 0, "RPC", 5, kUnset},
    {"Shares", 0, "Share", 9, kShares},
    {"UsageFactor", 0, "UsageFactor", 11, TEXT("1.000000")},
    {"UsageThreshold", 0, "UsageThres", 10, kUnset},
    {"WCKeys", 0, "WCKey", 10, kUnset},
};

#undef TEXT
#undef GROUP
#undef EACH
#undef PER_USER

std::string default_format(const AccountRequest& request) {
  const std::string limits =
      "share,priority,grpjobs,grptres,grpsubmit,grpwall,grptresmins,maxjobs,maxtres,"
      "maxtrespernode,maxsubmit,maxwall,maxtresmins,qos,defaultqos,grptresrunmins";
  const std::string each = "maxjobs,maxnodes,maxcpus,maxsubmit,maxwall,maxcpumins,qos,defaultqos";
  const std::string of_user = "share,priority," + each;
  const std::string of_account =
      "share,priority,grpjobs,grpnodes,grpcpus,grpmem,grpsubmit,grpwall,grpcpumins," + each;
  const bool more = request.associations;
  const std::string coordinators = request.coordinators ? ",coordinators" : "";
  switch (request.entity->kind) {
    case AccountEntity::kUser:
      return "user,defaultaccount,adminlevel" + coordinators +
             (more ? ",cluster,account,partition," + of_user : "");
    case AccountEntity::kAccount:
      return "account,description,organization" +
             (more ? ",cluster,parent,user," + of_account : "") + coordinators;
    case AccountEntity::kAssociation: return "cluster,account,user,partition," + limits;
    case AccountEntity::kQos:
      return "name,priority,gracetime,preempt,preemptexempttime,preemptmode,flags,usagethres,"
             "usagefactor,grptres,grptresmins,grptresrunmins,grpjobs,grpsubmit,grpwall,maxtres,"
             "maxtrespernode,maxtresmins,maxwall,maxtrespu,maxjobspu,maxsubmitpu,maxtrespa,"
             "maxtresrunminspa,maxtresrunminspu,maxjobspa,maxsubmitpa,mintres";
    case AccountEntity::kCluster:
    case AccountEntity::kCoordinator: break;
  }
  return "cluster,controlhost,controlport,rpc,share,grpjobs,grptres,grpsubmit,maxjobs,maxtres,"
         "maxsubmit,maxwall,qos,defaultqos";
}

template <typename Row>
absl::StatusOr<std::string> table_text(Fields<Row> fields, const std::string& format,
                                       const Given& given, const std::vector<Row>& rows) {
  std::vector<std::string> unknown;
  auto columns = columns_of(fields, Spelling::kBeginnings, format, &unknown);
  if (!unknown.empty()) return absl::InvalidArgumentError("Unknown field '" + unknown[0] + "'");
  const Look look = parsed_look(given, &columns);
  return render(columns, rows, look);
}

struct ResourceRow {
  std::string type, name;
  size_t id;
};
constexpr Field<ResourceRow> kResourceFields[] = {
    {"Type", 0, "Type", 8, [](const ResourceRow& row) { return row.type; }},
    {"Name", 0, "Name", 15, [](const ResourceRow& row) { return row.name; }},
    {"ID", 0, "ID", 6, [](const ResourceRow& row) { return absl::StrCat(row.id); }},
};

std::string dumped_value(const std::string& text) {
  return cli::printable(
      absl::StrReplaceAll(text, {{"'", "`"}, {"\n", " "}, {"\r", " "}, {"\t", " "}}));
}

// The format has no escapes. A reader ends a name at a quote before a colon, and strips blanks.
bool can_dump_name(const std::string& name) {
  return cli::printable(name) == name && !absl::StrContains(name, ':') &&
         !absl::StrContains(name, "\xc2\xa0") && absl::StripAsciiWhitespace(name) == name;
}

// "User - 'ann':MaxJobs='5'", with those of the keys that have a value.
std::string dump_line(const char* kind, const std::string& name, const AccountRow& row,
                      const std::string& keys) {
  std::string line = absl::StrCat(kind, " - '", name, "'");
  const std::string all_keys =
      keys +
      " GrpJobs GrpSubmitJobs GrpTRES GrpTRESMins GrpWall MaxTRESMinsPerJob MaxTRESPerJob "
      "MaxWallDurationPerJob";
  for (const absl::string_view part : absl::StrSplit(all_keys, ' ')) {
    const std::string key(part);
    const std::string value = find_name(Fields<AccountRow>(kAccountFields), key, true)->text(row);
    if (!value.empty()) absl::StrAppend(&line, ":", key, "='", dumped_value(value), "'");
  }
  return line + "\n";
}

// ":AdminLevel='Operator':Coordinator='lab'", or less.
std::string dumped_roles(SiteRole role, const std::vector<Coordination>& coordinated) {
  std::string text;
  if (role != SiteRole::kUser) absl::StrAppend(&text, ":AdminLevel='", admin_level_text(role), "'");
  std::vector<std::string> accounts;
  for (const Coordination& one : coordinated)
    if (one.direct) accounts.push_back(one.name);
  if (!accounts.empty())
    absl::StrAppend(&text, ":Coordinator='", absl::StrJoin(accounts, ","), "'");
  return text;
}

AccountRequest with_options(AccountRequest request, const Given& given) {
  request.associations = request.associations || given.has("associations");
  return request;
}

// A user's row has the description and organization of its account.
void describe_account(const AccountTable& table, AccountRow* row) {
  AccountRow account = *row;
  if (const auto found = table.all().find(association_key(row->of.account, ""));
      found != table.all().end())
    account.of = found->second.association;
  row->of.description = account.of.description;
  row->of.organization = inherited_organization(account);
}

// Rows with the same key keep their order.
std::string sort_key(const AccountRequest& asked, const AccountRow& row) {
  const AccountEntity::Kind kind = asked.entity->kind;
  if (kind == AccountEntity::kUser) return row.of.user + '\1' + row.lineage;
  if (kind == AccountEntity::kQos) return row.qos.name == kNormalQos ? "" : "1";
  return kind == AccountEntity::kAssociation ? row.lineage : "";
}

// Accounts without a parent are shown below "root", which the cluster need not store.
std::vector<Policy> with_root_account(std::vector<Policy> all) {
  const auto is_account = [](const Policy& one) { return one.kind == PolicyKind::kAssociation; };
  if (std::none_of(all.begin(), all.end(), is_account)) return all;
  Association& root = all.emplace_back().association;  // AccountTable prefers a stored one
  root.account = "root";
  root.description = "default root account";
  return all;
}

absl::StatusOr<std::vector<AccountRow>> account_rows(const AccountRequest& asked,
                                                     const std::vector<Policy>& all) {
  if (!asked.settings.empty())
    return absl::InvalidArgumentError("Unknown condition: " + asked.settings[0].key);
  if (asked.new_admin_level) return absl::InvalidArgumentError("Unknown condition: AdminLevel");
  const AccountTable table(with_root_account(all));
  const AccountEntity::Kind kind = asked.entity->kind;
  if (kind == AccountEntity::kCoordinator)
    return absl::InvalidArgumentError("to list coordinators, use 'show account withcoord'");
  const bool one_per_user = kind == AccountEntity::kUser && !asked.associations;
  std::vector<AccountRow> rows(kind == AccountEntity::kCluster ? 1 : 0);
  if (!rows.empty()) rows[0].qos_list = kNormalQos;
  std::set<std::string> users;  // that have a row
  for (const auto& [key, policy] : table.all()) {
    ASSIGN_OR_RETURN(const bool meant, asked.selects(policy, table));
    if (!meant || (one_per_user && !users.insert(policy.association.user).second)) continue;
    if (one_per_user) {
      rows.push_back(row_of(policy, table, !asked.own_limits_only));
      continue;
    }
    for (const std::string& partition : selected_partitions(asked, policy.association))
      rows.push_back(row_of(with_partition(policy, partition), table, !asked.own_limits_only));
  }
  for (const Policy& policy : role_holders_without_account(asked.access, table)) {
    if (!one_per_user) break;
    ASSIGN_OR_RETURN(const bool meant, asked.selects(policy, table));
    if (meant) rows.emplace_back().of = policy.association;
  }
  Coordinations coordinations(table);
  for (AccountRow& row : rows) {
    if (kind == AccountEntity::kAccount) describe_account(table, &row);
    row.admin_level = admin_level_text(listed_role(asked.access, row.of.user));
    row.coordinators = kind == AccountEntity::kUser ? coordinations.by_user[row.of.user]
                                                    : coordinations.by_account[row.of.account];
  }
  std::multimap<std::string, AccountRow*> places;
  for (AccountRow& row : rows) places.emplace(sort_key(asked, row), &row);
  std::vector<AccountRow> sorted;
  sorted.reserve(rows.size());
  for (const auto& place : places) sorted.push_back(std::move(*place.second));
  return sorted;
}

json::Subject subject_of(AccountEntity::Kind kind) {
  switch (kind) {
    case AccountEntity::kUser: return json::Subject::kUsers;
    case AccountEntity::kAccount: return json::Subject::kAccounts;
    case AccountEntity::kAssociation: return json::Subject::kAssociations;
    case AccountEntity::kQos: return json::Subject::kQos;
    case AccountEntity::kCluster:
    case AccountEntity::kCoordinator: break;
  }
  return json::Subject::kClusters;
}

// Sets *format if the words have one.
absl::StatusOr<std::vector<ResourceRow>> resource_rows(const std::vector<std::string>& words,
                                                       const std::vector<Host>& hosts,
                                                       const std::vector<Policy>& all,
                                                       std::string* format) {
  // The IDs of the first four are fixed in Slurm, and it numbers the others from 1001.
  std::vector<ResourceRow> rows = {
      {"cpu", "", 1}, {"mem", "", 2}, {"node", "", 4}, {"billing", "", 5}};
  std::set<std::pair<std::string, std::string>> others;
  for (const Host& host : hosts)
    for (const Gres& gres : host.attrs.gres) {
      others.emplace("gres", gres.name);
      others.emplace("gres", gres.name.substr(0, gres.name.find(':')));
    }
  for (const Policy& policy : all)
    if (policy.kind == PolicyKind::kLicense) others.emplace("license", policy.license.name);
  size_t id = 1000;
  for (const auto& [type, name] : others) rows.push_back({type, name, ++id});
  for (const std::string& word : words) {
    const cli::Setting one = cli::read_setting(word);
    if (same_name(one.key, "format")) *format = one.value;
    if (same_name(one.key, "format") || same_name(word, "where")) continue;
    const auto* const field = find_name(Fields<ResourceRow>(kResourceFields), one.key);
    if (field == nullptr) return absl::InvalidArgumentError("Unknown condition: " + word);
    const std::vector<std::string> wanted = cli::split_commas(one.value);
    const auto other = [&](const ResourceRow& row) {
      return std::count(wanted.begin(), wanted.end(), field->text(row)) == 0;
    };
    rows.erase(std::remove_if(rows.begin(), rows.end(), other), rows.end());
  }
  return rows;
}

}  // namespace

absl::StatusOr<std::string> shown(const AccountRequest& request, const Given& given,
                                  const std::vector<Policy>& all) {
  const AccountRequest asked = with_options(request, given);
  ASSIGN_OR_RETURN(const auto rows, account_rows(asked, all));
  return table_text(Fields<AccountRow>(kAccountFields),
                    asked.format.empty() ? default_format(asked) : asked.format, given, rows);
}

absl::StatusOr<json::Content> shown_content(const AccountRequest& request, const Given& given,
                                            const std::vector<Policy>& all, int version) {
  const AccountRequest asked = with_options(request, given);
  ASSIGN_OR_RETURN(const auto rows, account_rows(asked, all));
  return json::accounts_content(subject_of(asked.entity->kind), rows, asked.associations, version);
}

absl::StatusOr<std::string> shown_resources(const std::vector<std::string>& words,
                                            const Given& given, const std::vector<Host>& hosts,
                                            const std::vector<Policy>& all) {
  std::string format = "type,name,id";
  ASSIGN_OR_RETURN(const auto rows, resource_rows(words, hosts, all, &format));
  return table_text(Fields<ResourceRow>(kResourceFields), format, given, rows);
}

absl::StatusOr<json::Content> shown_resources_content(const std::vector<std::string>& words,
                                                      const std::vector<Host>& hosts,
                                                      const std::vector<Policy>& all, int version) {
  std::string format;
  ASSIGN_OR_RETURN(const auto rows, resource_rows(words, hosts, all, &format));
  std::vector<Tres> resources;
  resources.reserve(rows.size());
  for (const ResourceRow& row : rows)
    resources.push_back({row.type, row.name, static_cast<int>(row.id)});
  return json::resources_content(resources, version);
}

std::string dumped(const std::vector<Policy>& all, const AccessPolicy& access,
                   std::vector<std::string>* omitted) {
  const AccountTable table(all);
  Coordinations coordinations(table);
  std::string out;
  for (const Policy& holder : role_holders_without_account(access, table))
    absl::StrAppend(&out, "# ", cli::printable(holder.association.user),
                    " has a role but no account, which only 'xce config export' saves\n");
  std::map<std::pair<size_t, std::string>, std::string> by_parent;  // parents before their children
  for (const auto& [key, policy] : table.all()) {
    if (policy.kind == PolicyKind::kLicense) continue;
    const AccountRow row = row_of(policy, table, /*inherited=*/false);
    const Association& of = policy.association;
    if (policy.kind == PolicyKind::kQos) {
      out += dump_line("QOS", row.qos.name, row,
                       "Description Flags Priority Preempt PreemptExemptTime MaxJobsPU "
                       "MaxSubmitJobsPerUser MaxTRESPerUser MinTRESPerJob");
      continue;
    }
    if (!can_dump_name(of.user)) {
      omitted->push_back(cli::printable(key));
      continue;
    }
    const std::string keys = "Fairshare QOS DefaultQOS MaxJobs MaxSubmitJobs GuaranteedTRES";
    std::vector<AccountRow> rows(of.queue_limits.empty() ? 1 : 0, row);
    for (const std::string& partition : partitions_of(of))
      if (!of.queue_limits.empty())
        rows.push_back(row_of(with_partition(policy, partition), table, /*inherited=*/false));
    for (const AccountRow& one : rows) {
      std::string line =
          of.user.empty()
              ? dump_line("Account", of.account, one, "Description Organization " + keys)
              : dump_line("User", of.user, one, "Partition DefaultAccount " + keys);
      line.insert(line.size() - 1,
                  dumped_roles(listed_role(access, of.user), coordinations.by_user[of.user]));
      by_parent[{table.chain(of).size(), of.user.empty() ? of.parent : of.account}] += line;
    }
  }
  absl::StrAppend(&out, "Cluster - '", cluster_name(), "':QOS='",
                  absl::StrJoin(table.usable_qos({}), ","), "'\n");
  for (const auto& [parent, lines] : by_parent)
    absl::StrAppend(&out, "Parent - '", parent.second.empty() ? "root" : parent.second, "'\n",
                    lines);
  return out;
}

}  // namespace xce::slurm
