#include "model/settings/settings.h"

#include <cstdint>
#include <map>
#include <string_view>

#include "absl/algorithm/container.h"
#include "model/configuration/pool_rules.h"
#include "model/types/descriptions.h"

namespace xce {
namespace {

// Builds a row of the table.
struct SettingRow : RecordSetting {
  SettingRow& option(const char* names) { return set(&option_names, names); }
  SettingRow& set_by(const char* command) { return set(&own_command, command); }
  SettingRow& slurm(const char* keys) { return set(&slurm_keys, keys); }
  SettingRow& saved(const char* name) { return set(&saved_key, name); }
  SettingRow& only(SettingScope records) { return set(&scope, records); }
  SettingRow& range(uint32_t from, uint32_t to) { return set(&min, from).set(&max, to); }

 private:
  template <typename Value>
  SettingRow& set(Value* column, Value value) {
    *column = value;
    return *this;
  }
};

#define XCE_MASKED_ROW(Record, key, member, type, change)                    \
  (SettingRow{{key, SettingType::type, &record->member, #Record "." #member, \
               XCE_DESCRIPTION_##Record##_##member, change}})
#define XCE_ROW(Record, key, member, type) XCE_MASKED_ROW(Record, key, member, type, 0)
#define XCE_QUEUE(key, member, type) \
  XCE_MASKED_ROW(Queue, key, member, type, bit_of(QueueChange::member))
#define XCE_RESERVATION(key, member, type) \
  XCE_MASKED_ROW(Reservation, key, member, type, bit_of(ReservationChange::member))

// Slurm's keys for a limit differ by what it applies to.
enum class QuotaHolder : uint8_t { kAccount, kQos, kEachUserOfAccount, kEachUserOfQos };

struct QuotaRow {
  const char *key, *per_user_key, *per_account_key, *member, *description;
  QuotaField field;
  const char* slurm_keys[4];  // by QuotaHolder; null: none
};

#define XCE_QUOTA(key, member, ...)                                                             \
  {                                                                                             \
    key, key "_per_user", key "_per_account", "Quota." #member, XCE_DESCRIPTION_Quota_##member, \
        &Quota::member, __VA_ARGS__                                                             \
  }
#define XCE_PER_JOB(keys) \
  { nullptr, keys, keys, nullptr }

// Slurm's keys with a list of resources, such as GrpTRES, set several of these.
constexpr QuotaRow kQuotaRows[] = {
    XCE_QUOTA("max_running", max_running,
              {"GrpJobs", "GrpJobs", "MaxJobs", "MaxJobs MaxJobsPerUser MaxJobsPU"}),
    XCE_QUOTA("max_pending", max_pending, {}),
    XCE_QUOTA("max_submitted", max_submitted,
              {"GrpSubmit GrpSubmitJobs", "GrpSubmit GrpSubmitJobs", "MaxSubmit MaxSubmitJobs",
               "MaxSubmit MaxSubmitJobs MaxSubmitJobsPerUser MaxSubmitJobsPU MaxSubmitPU"}),
    XCE_QUOTA("max_cpus", max_cpus,
              {"GrpCPUs GrpCPU", "GrpCPUs GrpCPU", nullptr, "MaxCPUsPerUser MaxCPUsPU"}),
    XCE_QUOTA("max_gpus", max_gpus, {}),
    XCE_QUOTA("max_hosts", max_hosts,
              {"GrpNodes", "GrpNodes", nullptr, "MaxNodesPerUser MaxNodesPU"}),
    XCE_QUOTA("max_memory_mb", max_memory_mb, {"GrpMemory", "GrpMemory"}),
    XCE_QUOTA("max_time", max_time_s, XCE_PER_JOB("MaxWall MaxWallDurationPerJob")),
    XCE_QUOTA("max_nodes", max_nodes, XCE_PER_JOB("MaxNodes MaxNodesPerJob")),
    XCE_QUOTA("max_job_cpus", max_job_cpus, XCE_PER_JOB("MaxCPUs MaxCPUsPerJob")),
    XCE_QUOTA("max_job_gpus", max_job_gpus, {}),
    XCE_QUOTA("max_job_memory_mb", max_job_memory_mb, {})};

void add_quota_settings(Quota* quota, const char* member, QuotaHolder holder, RecordSettings* to) {
  const bool is_per_user = holder >= QuotaHolder::kEachUserOfAccount;
  for (const QuotaRow& row : kQuotaRows) {
    RecordSetting setting{
        is_per_user ? row.per_user_key : row.key,
        row.field == &Quota::max_time_s ? SettingType::kTimeQuota : SettingType::kQuota,
        QuotaLimit{quota, row.field}, row.member, row.description};
    if (const char* const keys = row.slurm_keys[static_cast<int>(holder)])
      setting.slurm_keys = keys;
    setting.quota_member = member;
    setting.is_per_user = is_per_user;
    if (holder == QuotaHolder::kEachUserOfAccount) setting.scope = SettingScope::kAccounts;
    to->push_back(setting);
  }
}

void add_limits_per_account(Quota* quota, RecordSettings* to) {
  for (const QuotaRow& row : kQuotaRows) {
    if (!absl::c_linear_search(kRunningQuotaFields, row.field)) continue;
    RecordSetting setting{row.per_account_key, SettingType::kQuota, QuotaLimit{quota, row.field},
                          row.member, row.description};
    setting.quota_member = "each_account";
    setting.is_per_account = true;
    to->push_back(setting);
  }
}

template <typename Record>
void add_setting_types(std::map<std::string_view, SettingType>* types) {
  Record record;
  for (const RecordSetting& setting : settings_of(&record))
    types->emplace(setting.member, setting.type);
}

}  // namespace

RecordSettings settings_of(Queue* record) {
  SettingRow requeue = XCE_QUEUE("requeue", requeue, kRequeue).saved("Requeue");
  requeue.field = record;
  return {
      XCE_QUEUE("default", is_default, kMark).slurm("Default"),
      XCE_ROW(Queue, "open", open, kOnByDefault).set_by("xce queue close"),
      XCE_ROW(Queue, "active", active, kOnByDefault).set_by("xce queue stop"),
      XCE_QUEUE("priority", priority, kInteger)
          .option("-p,--priority")
          .slurm("Priority PriorityTier"),
      XCE_QUEUE("priority_factor", priority_factor, kOptionalCount).slurm("PriorityJobFactor"),
      XCE_QUEUE("hosts", hosts, kHostPattern).slurm("Nodes"),
      XCE_QUEUE("default_time", default_time_s, kTimeLimit).slurm("DefaultTime"),
      XCE_QUEUE("max_time", max_time_s, kTimeLimit).slurm("MaxTime"),
      XCE_QUEUE("max_nodes", max_nodes, kLimit).slurm("MaxNodes"),
      XCE_QUEUE("exclusive", exclusive, kYesNo).slurm("OverSubscribe Shared"),
      XCE_QUEUE("max_running", max_running, kLimit).saved("MaxRunning"),
      XCE_QUEUE("max_running_per_user", max_running_per_user, kLimit).saved("MaxRunningPerUser"),
      XCE_QUEUE("max_pending_per_user", max_pending_per_user, kLimit).saved("MaxPendingPerUser"),
      XCE_QUEUE("max_cpus_per_user", max_cpus_per_user, kLimit).saved("MaxCPUsPerUser"),
      XCE_QUEUE("memory_per_cpu", default_memory_per_cpu_mb, kMemory).slurm("DefMemPerCPU"),
      XCE_QUEUE("memory_per_host", default_memory_mb, kMemory)
          .slurm("DefMemPerNode")
          .saved("MemoryPerHost"),
      XCE_QUEUE("all_memory", all_memory, kYesNo).saved("AllMemory"),
      XCE_QUEUE("max_memory_per_cpu", max_memory_per_cpu_mb, kMemoryLimit).slurm("MaxMemPerCPU"),
      XCE_QUEUE("soft_memory", soft_memory, kYesNo).saved("SoftMemory"),
      XCE_QUEUE("ignore_memory", ignore_memory, kYesNo).saved("IgnoreMemory"),
      XCE_QUEUE("allow_users", allowed_users, kAllowedNames).slurm("RootOnly"),
      XCE_QUEUE("allow_groups", allowed_groups, kAllowedNames).slurm("AllowGroups"),
      XCE_QUEUE("allow_accounts", allowed_accounts, kAllowedNames).slurm("AllowAccounts"),
      XCE_QUEUE("allow_sub_accounts", allow_sub_accounts, kYesNo).saved("AllowSubAccounts"),
      XCE_QUEUE("allow_qos", allowed_qos, kAllowedNames).slurm("AllowQos"),
      XCE_QUEUE("deny_accounts", denied_accounts, kOptionalNames).slurm("DenyAccounts"),
      XCE_QUEUE("deny_qos", denied_qos, kOptionalNames).slurm("DenyQos"),
      XCE_QUEUE("limits_qos", limits_qos, kName).slurm("QOS"),
      XCE_QUEUE("billing_weights", billing_weights, kBillingWeights).slurm("TRESBillingWeights"),
      XCE_QUEUE("preemptible", preemptible, kYesNo).slurm("PreemptMode"),
      // Slurm's own partitions lack this key and those for idle GPUs.
      XCE_QUEUE("min_run_time", min_run_s, kDuration)
          .slurm("PreemptExemptTime")
          .saved("MinRunSeconds"),
      requeue, XCE_QUEUE("grace", grace_s, kDuration).saved("GraceSeconds"),
      XCE_QUEUE("preempt_notice", preempt_notice_s, kDuration).slurm("GraceTime"),
      XCE_QUEUE("idle_gpu_warn", idle_gpu_warn_s, kDuration)
          .slurm("IdleGpuWarnTime")
          .saved("IdleGpuWarnSeconds"),
      XCE_QUEUE("idle_gpu_end", idle_gpu_end_s, kDuration)
          .slurm("IdleGpuEndTime")
          .saved("IdleGpuEndSeconds"),
      // In Slurm, these two are settings of the whole cluster.
      XCE_QUEUE("kill_on_bad_exit", kill_on_bad_exit, kYesNo)
          .slurm("KillOnBadExit")
          .saved("KillOnBadExit"),
      XCE_QUEUE("wait_time", wait_time_s, kDuration).slurm("WaitTime").saved("WaitSeconds")};
}

RecordSettings settings_of(Association* record) {
  SettingRow shares = XCE_ROW(Association, "shares", shares, kShares).slurm("Fairshare Shares");
  shares.field = record;
  RecordSettings settings = {
      XCE_ROW(Association, "default", is_default, kMark)
          .only(SettingScope::kUsers)
          .slurm("DefaultAccount"),
      XCE_ROW(Association, "parent", parent, kName).only(SettingScope::kAccounts).slurm("Parent"),
      XCE_ROW(Association, "description", description, kText).slurm("Description"),
      XCE_ROW(Association, "organization", organization, kText).slurm("Organization"),
      XCE_ROW(Association, "coordinators", coordinators, kOptionalNames)
          .only(SettingScope::kAccounts),
      shares,
      XCE_ROW(Association, "parent_shares", parent_shares, kYesNo).set_by("--shares parent"),
      XCE_ROW(Association, "qos", qos, kOptionalNames),
      XCE_ROW(Association, "default_qos", default_qos, kName).slurm("DefaultQOS"),
      XCE_ROW(Association, "queues", queues, kAllowedNames)
          .only(SettingScope::kUsers)
          .slurm("Partition Partitions"),
      XCE_ROW(Association, "guaranteed_cpus", guaranteed_cpus, kOptionalCount)
          .only(SettingScope::kAccounts),
      XCE_ROW(Association, "guaranteed_gpus", guaranteed_gpus, kOptionalCount)
          .only(SettingScope::kAccounts),
      XCE_ROW(Association, "guaranteed_gres", guaranteed_gres, kGres)
          .range(1, UINT32_MAX)
          .only(SettingScope::kAccounts),
      XCE_ROW(Association, "max_gres", max_gres, kGres)};
  add_quota_settings(&record->quota, "quota", QuotaHolder::kAccount, &settings);
  add_quota_settings(&record->user_defaults, "user_defaults", QuotaHolder::kEachUserOfAccount,
                     &settings);
  settings.push_back(XCE_ROW(Association, "budget", budgets, kBudgets));
  settings.push_back(XCE_ROW(Association, "job_budget", job_budgets, kBudgets));
  settings.push_back(
      XCE_ROW(Association, "queue_limits", queue_limits, kQueueLimits).only(SettingScope::kUsers));
  return settings;
}

RecordSettings settings_of(Qos* record) {
  RecordSettings settings = {
      XCE_ROW(Qos, "description", description, kText).slurm("Description"),
      XCE_ROW(Qos, "priority", priority, kInteger).slurm("Priority"),
      XCE_ROW(Qos, "for_everyone", for_everyone, kYesNo),
      XCE_ROW(Qos, "preempts", preempts, kOptionalNames).slurm("Preempt"),
      XCE_ROW(Qos, "min_run_time", min_run_s, kDuration).slurm("PreemptExemptTime")};
  add_quota_settings(&record->all, "all", QuotaHolder::kQos, &settings);
  add_quota_settings(&record->each_user, "each_user", QuotaHolder::kEachUserOfQos, &settings);
  add_limits_per_account(&record->each_account, &settings);
  settings.push_back(XCE_ROW(Qos, "min_nodes", min_nodes, kOptionalCount));
  settings.push_back(XCE_ROW(Qos, "min_job_cpus", min_job_cpus, kOptionalCount));
  settings.push_back(XCE_ROW(Qos, "min_job_gpus", min_job_gpus, kOptionalCount));
  settings.push_back(XCE_ROW(Qos, "max_gres", max_gres, kGres));
  settings.push_back(XCE_ROW(Qos, "max_gres_per_user", max_gres_per_user, kGres));
  settings.push_back(XCE_ROW(Qos, "max_gres_per_account", max_gres_per_account, kGres));
  settings.push_back(XCE_ROW(Qos, "budget", budgets, kBudgets));
  settings.push_back(XCE_ROW(Qos, "job_budget", job_budgets, kBudgets));
  settings.push_back(XCE_ROW(Qos, "deny_on_limit", deny_on_limit, kYesNo));
  return settings;
}

RecordSettings settings_of(QueueQuota* record) {
  RecordSettings settings;
  add_quota_settings(&record->quota, "quota", QuotaHolder::kAccount, &settings);
  return settings;
}

RecordSettings settings_of(License* record) {
  return {XCE_ROW(License, "total", total, kCount),
          XCE_ROW(License, "elsewhere", elsewhere, kCount)};
}

RecordSettings settings_of(Reservation* record) {
  return {XCE_RESERVATION("hosts", hosts, kHostList),
          XCE_RESERVATION("all_hosts", all_hosts, kSwitch),
          XCE_RESERVATION("host_count", host_count, kOptionalCount),
          XCE_RESERVATION("hosts_from", hosts_from, kName),
          XCE_RESERVATION("cpus", cpus, kLimit),
          XCE_RESERVATION("start", start_ms, kTime).set_by("--start"),
          XCE_RESERVATION("end", end_ms, kTime).set_by("--end"),
          XCE_RESERVATION("repeat", repeat, kRepetition),
          XCE_RESERVATION("time_zone", time_zone, kName),
          XCE_RESERVATION("utc_offset_s", utc_offset_s, kInteger).set_by(""),
          XCE_RESERVATION("maintenance", maintenance, kSwitch),
          XCE_RESERVATION("overlap", overlap, kSwitch),
          XCE_RESERVATION("users", users, kOptionalNames),
          XCE_RESERVATION("queues", queues, kOptionalNames),
          XCE_RESERVATION("accounts", accounts, kOptionalNames),
          XCE_RESERVATION("user_and_account", user_and_account, kSwitch),
          XCE_RESERVATION("deny_users", denied_users, kOptionalNames),
          XCE_RESERVATION("deny_accounts", denied_accounts, kOptionalNames),
          XCE_RESERVATION("comment", comment, kText)};
}

RecordSettings settings_of(Pool* record) {
  return {XCE_ROW(Pool, "provider", provider, kText),
          XCE_ROW(Pool, "hosts", hosts, kHostNames),
          XCE_ROW(Pool, "cpus", cpus, kCount).range(1, UINT32_MAX),
          XCE_ROW(Pool, "memory", memory_mb, kHostMemory).option("--mem,--memory"),
          XCE_ROW(Pool, "gres", gres, kGres).range(1, UINT32_MAX),
          XCE_ROW(Pool, "features", features, kOptionalNames),
          XCE_ROW(Pool, "min", min_hosts, kCount).range(0, kMaxPoolHosts),
          XCE_ROW(Pool, "max", max_hosts, kCount).range(0, kMaxPoolHosts),
          XCE_ROW(Pool, "spares", spares, kCount).range(0, kMaxPoolHosts),
          XCE_ROW(Pool, "idle", idle_s, kTimeout),
          XCE_ROW(Pool, "join_timeout", join_timeout_s, kTimeout),
          XCE_ROW(Pool, "provider_timeout", provider_timeout_s, kTimeout),
          XCE_ROW(Pool, "list_delay", list_delay_s, kTimeout),
          XCE_ROW(Pool, "price", price_micros, kPrice),
          XCE_ROW(Pool, "daily_limit", daily_limit_micros, kSpendingLimit),
          XCE_ROW(Pool, "monthly_limit", monthly_limit_micros, kSpendingLimit),
          XCE_ROW(Pool, "settings", settings, kProviderSettings).set_by("--set")};
}

RecordSettings settings_of(Scheduling* record) {
#define XCE_SCHEDULING(key, member, type) XCE_ROW(Scheduling, key, member, type).set_by("")
  return {XCE_SCHEDULING("backfill", backfill, kText),
          XCE_SCHEDULING("fair_share_half_life", fair_share_half_life_s, kDuration),
          XCE_SCHEDULING("smallest_first", smallest_first, kSwitch),
          XCE_SCHEDULING("overdue_after", overdue_after_s, kDuration),
          XCE_SCHEDULING("priority_weight_age", priority_weight_age, kCount),
          XCE_SCHEDULING("priority_weight_size", priority_weight_size, kCount),
          XCE_SCHEDULING("priority_weight_fair_share", priority_weight_fair_share, kCount),
          XCE_SCHEDULING("priority_weight_qos", priority_weight_qos, kCount),
          XCE_SCHEDULING("priority_weight_queue", priority_weight_queue, kCount),
          XCE_SCHEDULING("priority_max_age", priority_max_age_s, kDuration),
          XCE_SCHEDULING("priority_favor_small", priority_favor_small, kSwitch),
          XCE_SCHEDULING("dead_dependencies", dead_dependencies, kText)};
#undef XCE_SCHEDULING
}

const SettingType* setting_type_of(std::string_view member) {
  static const auto* const types = [] {
    auto* const all = new std::map<std::string_view, SettingType>;
    add_setting_types<Queue>(all);
    add_setting_types<Association>(all);
    add_setting_types<Qos>(all);
    add_setting_types<License>(all);
    add_setting_types<Reservation>(all);
    add_setting_types<Pool>(all);
    return all;
  }();
  const auto found = types->find(member);
  return found == types->end() ? nullptr : &found->second;
}

}  // namespace xce
