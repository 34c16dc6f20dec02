// Accounts, users, QOS and their shares.
#include <algorithm>
#include <limits>
#include <map>

#include "frontend/text/slurm_settings.h"
#include "model/accounting/budget.h"
#include "model/accounting/inheritance.h"
#include "model/text/parse.h"
#include "slurm/cluster_name.h"
#include "slurm/display/share_tree.h"
#include "slurm/json/keys.h"

namespace xce::slurm::json {
namespace {

// ---- limits -------------------------------------------------------------------------------------

Optional limit_of(const Quota& quota, QuotaField field) {
  const std::optional<uint32_t> limit = shown_limit(quota, field);
  if (!limit) return kInfinite;
  return field == &Quota::max_time_s ? minutes_of(*limit) : int64_t{*limit};
}

std::vector<Tres> limited_tres(const Quota& quota, const cli::ResourceLimits& limits) {
  std::vector<Tres> all;
  for (const cli::ResourceLimit& one : limits) {
    if (const auto limit = shown_limit(quota, one.field)) {
      all.push_back(tres_named(one.name, *limit));
    }
  }
  return all;
}

std::vector<Tres> group_tres(const Quota& quota) {
  return limited_tres(quota, cli::kGroupResourceLimits);
}

std::vector<Tres> per_job_tres(const Quota& quota) {
  return limited_tres(quota, cli::kJobResourceLimits);
}

std::vector<Tres> minimum_tres(const Qos& qos) {
  std::vector<Tres> all;
  for (const auto& [name, field] : cli::kMinimumSizes) {
    if (qos.*field != 0) all.push_back(tres_named(name, qos.*field));
  }
  return all;
}

Optional budget_minutes(const std::vector<TimeBudget>& budgets, std::string_view resource) {
  for (const TimeBudget& budget : budgets) {
    if (budget.resource == resource) return budget.minutes;
  }
  return kInfinite;
}

std::vector<Tres> budget_tres(const std::vector<TimeBudget>& budgets) {
  std::vector<Tres> all;
  for (const TimeBudget& budget : budgets) {
    if (budget.resource != "wall") all.push_back(tres_named(budget.resource, budget.minutes));
  }
  return all;
}

// ---- associations and QOS -----------------------------------------------------------------------

const Table<AccountRow>& association_name_table() {
  static const auto* const kTable =
      new Table<AccountRow>("association_name", {{"account", AS_TEXT(row.of.account)},
                                                 {"user", AS_TEXT(row.of.user)},
                                                 {"partition", AS_TEXT(row.queue)},
                                                 {"cluster", AS_TEXT(cluster_name())},
                                                 {"id", kZero}});
  return *kTable;
}

// Slurm's number for Fairshare=parent.
constexpr int64_t kParentShares = std::numeric_limits<int32_t>::max();

int64_t raw_shares(const Association& of) {
  return of.parent_shares ? kParentShares : int64_t{std::max(of.shares, 1U)};
}

// Shares as an object. Null: there are none, as at the root.
const Table<const Association*>& shares_object_table() {
  static const auto* const kTable = new Table<const Association*>(
      "shares_object",
      {{"set", AS_BOOLEAN(row != nullptr && !row->parent_shares)},
       {"parent", AS_BOOLEAN(row != nullptr && row->parent_shares)},
       {"infinite", kFalse},
       {"number", AS_INTEGER(row == nullptr || row->parent_shares ? 0 : raw_shares(*row))}});
  return *kTable;
}

// Slurm also sets it for every account below the root.
bool is_default_association(const AccountRow& row) {
  return row.of.user.empty() ? row.of.account != "root" : row.of.account == row.default_account;
}

// Slurm lists them in the order in which they were created, so "normal" is first.
std::vector<std::string> qos_names(const AccountRow& row) {
  std::vector<std::string> names = cli::split_commas(row.qos_list);
  const auto normal = std::find(names.begin(), names.end(), kNormalQos);
  if (normal != names.end()) std::rotate(names.begin(), normal, normal + 1);
  return names;
}

const Table<AccountRow>& association_table() {
  static const auto* const kTable = new Table<AccountRow>(
      "association",
      {
          {"id", AS_OBJECT(association_name_table, row), until(40)},
          {"id", kZero, since(41)},
          {"account", AS_TEXT(row.of.account)},
          {"user", AS_TEXT(row.of.user)},
          {"partition", AS_TEXT(row.queue)},
          {"cluster", AS_TEXT(cluster_name())},
          {"parent_account", AS_TEXT(parent_text(row))},
          {"lineage", AS_TEXT(row.lineage)},
          {"is_default", AS_BOOLEAN(is_default_association(row))},
          {"shares_raw", AS_INTEGER(raw_shares(row.of)), until(45)},
          {"shares_raw", AS_OBJECT(shares_object_table, &row.of), since(46)},
          {"tres/decay/half_life", kEmptyList, since(46)},
          {"qos", AS_TEXTS(qos_names(row))},
          {"default/qos", AS_TEXT(row.default_qos)},
          {"max/jobs/per/count", AS_OPTIONAL(limit_of(row.group, &Quota::max_running))},
          {"max/jobs/per/submitted", AS_OPTIONAL(limit_of(row.group, &Quota::max_submitted))},
          {"max/jobs/per/wall_clock", AS_OPTIONAL(limit_of(row.each, &Quota::max_time_s))},
          {"max/jobs/active", AS_OPTIONAL(limit_of(row.each, &Quota::max_running))},
          {"max/jobs/total", AS_OPTIONAL(limit_of(row.each, &Quota::max_submitted))},
          {"max/per/account/wall_clock", AS_OPTIONAL(budget_minutes(row.budgets, "wall"))},
          {"max/tres/total", AS_LIST(tres_table, group_tres(row.group))},
          {"max/tres/per/job", AS_LIST(tres_table, per_job_tres(row.each))},
          {"max/tres/group/minutes", AS_LIST(tres_table, budget_tres(row.budgets))},
          {"max/tres/minutes/per/job", AS_LIST(tres_table, budget_tres(row.job_budgets))},
          {"accounting max/tres/group/active max/tres/minutes/total max/tres/per/node", kEmptyList},
          {"max/jobs/accruing max/jobs/per/accruing min/priority_threshold priority", kNoLimit},
          {"comment", kNoText},
          {"flags", kNoTexts},
      });
  return *kTable;
}

std::string qos_description(const AccountRow& row) {
  const bool is_default = row.qos.name == kNormalQos && row.qos.description.empty();
  return is_default ? "Normal QOS default" : description_text(row);
}

const Table<AccountRow>& qos_table() {
  static const auto* const kTable = new Table<AccountRow>(
      "qos",
      {
          {"name", AS_TEXT(row.qos.name)},
          {"description", AS_TEXT(qos_description(row))},
          {"priority", AS_OPTIONAL(row.qos.priority)},
          {"preempt/list", AS_TEXTS(row.qos.preempts)},
          {"preempt/mode", AS_FLAG("DISABLED")},  // the cluster's mode applies
          {"preempt/exempt_time", AS_OPTIONAL(infinite_if_zero(row.qos.min_run_s))},
          {"limits/max/active_jobs/count", AS_OPTIONAL(limit_of(row.group, &Quota::max_running))},
          {"limits/max/jobs/count", AS_OPTIONAL(limit_of(row.group, &Quota::max_submitted)),
           since(42)},
          {"limits/max/jobs/active_jobs/per/user",
           AS_OPTIONAL(limit_of(row.qos.each_user, &Quota::max_running))},
          {"limits/max/jobs/active_jobs/per/account",
           AS_OPTIONAL(limit_of(row.qos.each_account, &Quota::max_running))},
          {"limits/max/jobs/per/user",
           AS_OPTIONAL(limit_of(row.qos.each_user, &Quota::max_submitted))},
          {"limits/max/jobs/per/account",
           AS_OPTIONAL(limit_of(row.qos.each_account, &Quota::max_submitted))},
          {"limits/max/wall_clock/per/job", AS_OPTIONAL(limit_of(row.each, &Quota::max_time_s))},
          {"limits/max/wall_clock/per/qos", AS_OPTIONAL(budget_minutes(row.budgets, "wall"))},
          {"limits/max/tres/total", AS_LIST(tres_table, group_tres(row.group))},
          {"limits/max/tres/per/job", AS_LIST(tres_table, per_job_tres(row.each))},
          {"limits/max/tres/per/user", AS_LIST(tres_table, group_tres(row.qos.each_user))},
          {"limits/max/tres/per/account", AS_LIST(tres_table, group_tres(row.qos.each_account))},
          {"limits/max/tres/minutes/total", AS_LIST(tres_table, budget_tres(row.budgets)),
           since(42)},
          {"limits/tres/decay/half_life", kEmptyList, since(46)},
          {"usage_factor", AS_OPTIONAL_NUMBER(1.0)},
          {"limits/factor usage_threshold",
           Shape{Kind::kOptionalNumber, R"({"set":false,"infinite":true,"number":0.0})"}},
          {"limits/max/accruing/per/account limits/max/accruing/per/user "
           "limits/max/active_jobs/accruing limits/min/priority_threshold",
           kNoLimit},
          {"limits/max/tres/minutes/per/job", AS_LIST(tres_table, budget_tres(row.job_budgets))},
          {"limits/max/tres/minutes/per/account "
           "limits/max/tres/minutes/per/qos limits/max/tres/minutes/per/user "
           "limits/max/tres/per/node",
           kEmptyList},
          {"limits/min/tres/per/job", AS_LIST(tres_table, minimum_tres(row.qos))},
          {"id limits/grace_time", kZero},
          {"flags", AS_FLAG(row.qos.deny_on_limit ? "DENY_LIMIT" : "")},
      });
  return *kTable;
}

// Associations are in the order of their tree, and the QOS "normal" comes before the others.
std::vector<AccountRow> in_slurm_order(const std::vector<AccountRow>& rows) {
  std::multimap<std::string, const AccountRow*> places;
  for (const AccountRow& row : rows)
    places.emplace(row.qos.name == kNormalQos ? "" : row.qos.name + row.lineage, &row);
  std::vector<AccountRow> sorted;
  sorted.reserve(rows.size());
  for (const auto& place : places) sorted.push_back(*place.second);
  return sorted;
}

// ---- accounts, users and the cluster ------------------------------------------------------------

struct AssociationOwner : AccountRow {
  std::vector<AccountRow> associations;
};

// One per value of `name`, in the order of the rows.
std::vector<AssociationOwner> owners_of(const std::vector<AccountRow>& rows,
                                        std::string Association::*name, bool with_associations) {
  std::map<std::string, size_t> places;
  std::vector<AssociationOwner> owners;
  for (const AccountRow& row : rows) {
    const auto place = places.emplace(row.of.*name, owners.size());
    if (place.second) owners.push_back({row, {}});
    if (with_associations) owners[place.first->second].associations.push_back(row);
  }
  return owners;
}

const Table<Coordination>& coordinator_table() {
  static const auto* const kTable = new Table<Coordination>(
      "coordinator", {{"name", AS_TEXT(row.name)}, {"direct", AS_BOOLEAN(row.direct)}});
  return *kTable;
}

const Table<AssociationOwner>& account_table() {
  static const auto* const kTable = new Table<AssociationOwner>(
      "account", {{"name", AS_TEXT(row.of.account)},
                  {"description", AS_TEXT(description_text(row))},
                  {"organization", AS_TEXT(inherited_organization(row))},
                  {"associations", AS_LIST(association_name_table, row.associations)},
                  {"coordinators", AS_LIST(coordinator_table, row.coordinators)},
                  {"flags", kNoTexts}});
  return *kTable;
}

const Table<AssociationOwner>& user_table() {
  static const auto* const kTable = new Table<AssociationOwner>(
      "user", {{"name", AS_TEXT(row.of.user)},
               {"administrator_level", AS_FLAG(row.admin_level)},
               {"default/account", AS_TEXT(row.default_account)},
               {"associations", AS_LIST(association_name_table, row.associations)},
               {"default/qos", kZero, since(44)},
               {"default/wckey old_name", kNoText},
               {"coordinators", AS_LIST(coordinator_table, row.coordinators)},
               {"wckeys", kEmptyList},
               {"flags", AS_FLAG("NONE")}});
  return *kTable;
}

const Table<AccountRow>& cluster_table() {
  static const auto* const kTable = new Table<AccountRow>(
      "cluster",
      {{"name associations/root/cluster", AS_TEXT(cluster_name())},
       {"associations/root/account", AS_TEXT("root")},
       {"associations/root/partition associations/root/user controller/host nodes", kNoText},
       {"select_plugin", kNoText, until(44)},
       {"associations/root/id controller/port rpc_version", kZero},
       {"flags", kNoTexts},
       {"tres", kEmptyList}});
  return *kTable;
}

// ---- shares -------------------------------------------------------------------------------------

double share_number(const Share& row, const char* name) {
  const auto found = row.share.find(name);
  return found != row.share.end() && found->is_number() ? found->get<double>() : 0;
}

double level_share(const Share& row) {
  const double used = share_number(row, "used");
  return used == 0 ? std::numeric_limits<double>::infinity() : share_number(row, "share") / used;
}

struct ResourceUse {
  const char* name;
  const Association* of;
};

std::vector<ResourceUse> uses_of(const Share& row) {
  std::vector<ResourceUse> uses;
  // Those of Slurm. The ones that XCE does not count have no budget and no usage.
  for (const char* const name : {"cpu", "mem", "energy", "node", "billing", "fs/disk", "vmem",
                                 "pages", "gres/gpu", "gres/gpumem", "gres/gpuutil"}) {
    uses.push_back({name, &row.of});
  }
  return uses;
}

const Table<ResourceUse>& budget_table() {
  static const auto* const kTable = new Table<ResourceUse>(
      "share_budget", {{"name", AS_TEXT(row.name)},
                       {"value", AS_OPTIONAL(budget_minutes(row.of->budgets, row.name))}});
  return *kTable;
}

const Table<ResourceUse>& use_table() {
  static const auto* const kTable = new Table<ResourceUse>(
      "share_usage",
      {{"name", AS_TEXT(row.name)},
       {"value", AS_NUMBER(static_cast<double>(used_seconds(row.of->used, row.name)))}});
  return *kTable;
}

const Table<Share>& share_table() {
  static const auto* const kTable = new Table<Share>(
      "share",
      {
          {"name", AS_TEXT(row.user.empty() ? row.account : row.user)},
          {"type", AS_FLAG(row.user.empty() ? "ASSOCIATION" : "USER")},
          {"parent", AS_TEXT(share_tree_parent(row.share))},
          {"cluster", AS_TEXT(cluster_name())},
          {"shares",
           AS_OPTIONAL(only_if(!share_tree_parent(row.share).empty(), raw_shares(row.of))),
           until(45)},
          {"shares",
           AS_OBJECT(shares_object_table, share_tree_parent(row.share).empty() ? nullptr : &row.of),
           since(46)},
          {"shares_normalized", AS_OPTIONAL_NUMBER(share_number(row, "share"))},
          {"usage", AS_INTEGER(static_cast<int64_t>(share_number(row, "used_cpu_s")))},
          {"usage_normalized", AS_OPTIONAL_NUMBER(share_number(row, "cluster_used"))},
          {"effective_usage", AS_NUMBER(share_number(row, "used")), until(41)},
          {"effective_usage", AS_OPTIONAL_NUMBER(share_number(row, "used")), since(42)},
          {"fairshare/factor", AS_NUMBER(share_number(row, "fair_share")), until(41)},
          {"fairshare/factor", AS_OPTIONAL_NUMBER(share_number(row, "fair_share")), since(42)},
          {"fairshare/level", AS_NUMBER(level_share(row)), until(41)},
          {"fairshare/level", AS_OPTIONAL_NUMBER(level_share(row)), since(42)},
          {"tres/group_minutes", AS_LIST(budget_table, uses_of(row))},
          {"tres/usage", AS_LIST(use_table, uses_of(row))},
          {"tres/run_seconds", kEmptyList},
          {"partition", kNoText},
          {"id", kZero},
      });
  return *kTable;
}

}  // namespace

const Table<Tres>& tres_table() {
  static const auto* const kTable = new Table<Tres>("tres", {{"type", AS_TEXT(row.type)},
                                                             {"name", AS_TEXT(row.name)},
                                                             {"id", AS_INTEGER(row.id)},
                                                             {"count", AS_INTEGER(row.count)}});
  return *kTable;
}

const TableBase* account_table_of(Subject subject) {
  switch (subject) {
    case Subject::kAccounts: return &account_table();
    case Subject::kAssociations: return &association_table();
    case Subject::kQos: return &qos_table();
    case Subject::kUsers: return &user_table();
    case Subject::kClusters: return &cluster_table();
    case Subject::kResources: return &tres_table();
    case Subject::kShares: return &share_table();
    default: return nullptr;
  }
}

Content accounts_content(Subject subject, const std::vector<AccountRow>& rows,
                         bool with_associations, int version) {
  switch (subject) {
    case Subject::kAccounts:
      return {subject, account_table().items(
                           owners_of(rows, &Association::account, with_associations), version)};
    case Subject::kUsers:
      return {subject,
              user_table().items(owners_of(rows, &Association::user, with_associations), version)};
    case Subject::kQos: return {subject, qos_table().items(in_slurm_order(rows), version)};
    case Subject::kClusters: return {subject, cluster_table().items(rows, version)};
    default:
      return {Subject::kAssociations, association_table().items(in_slurm_order(rows), version)};
  }
}

Content resources_content(const std::vector<Tres>& resources, int version) {
  return {Subject::kResources, tres_table().items(resources, version)};
}

Content shares_content(const std::vector<Share>& shares, int version) {
  return {Subject::kShares, share_table().items(shares, version)};
}

}  // namespace xce::slurm::json
