#include "frontend/text/slurm_settings.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <map>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "frontend/text/slurm_keys.h"
#include "model/accounting/budget.h"
#include "model/accounting/inheritance.h"
#include "common/base/status_macros.h"
#include "model/types/host_names.h"
#include "model/settings/settings.h"
#include "model/text/parse.h"

namespace xce::cli {
namespace {

using Text = const std::string&;

absl::Status wrong(Text value) {
  return absl::InvalidArgumentError("invalid value '" + value + "'");
}

bool is_none(Text value) {
  for (const char* word : {"", "-1", "UNLIMITED", "INFINITE", "NONE"})
    if (same_word(value, word)) return true;
  return false;
}

absl::Status read_count(Text value, uint32_t* to) {
  *to = 0;
  return is_none(value) || absl::SimpleAtoi(value, to) ? absl::OkStatus() : wrong(value);
}

absl::Status read_time(Text value, uint32_t* to) {
  const auto time = parse_slurm_time(value);
  if (!time.ok()) return wrong(value);
  *to = *time;
  return absl::OkStatus();
}

absl::Status read_yes(Text value, bool* to) {
  *to = same_word(value, "YES");
  return *to || same_word(value, "NO") ? absl::OkStatus() : wrong(value);
}

absl::Status read_names(Text value, std::vector<std::string>* to) {
  *to = same_word(value, "ALL") ? std::vector<std::string>() : split_commas(value);
  return absl::OkStatus();
}

// A key that the table of settings lacks, or whose value is not read as its type suggests.
template <typename T>
struct Key {
  std::string_view key;
  absl::Status (*read)(Text value, T* to);  // null: there is no such thing
  const char* instead = "";
};

// For a restriction that XCE lacks: accepts only the values that restrict nothing.
template <typename T>
absl::Status unenforced(Text value, T* /*to*/) {
  if (is_none(value) || same_word(value, "NO") || same_word(value, "ALL")) return absl::OkStatus();
  return absl::FailedPreconditionError("XCE cannot enforce this restriction");
}
// The same where 0 means no limit.
template <typename T>
absl::Status unenforced_above_0(Text value, T* to) {
  return unenforced(value == "0" ? "" : value, to);
}

// The key with this name, or the shortest one with this beginning if all others begin with that.
std::string full_key(const std::vector<std::string>& keys, Text name) {
  constexpr size_t kLeastLetters = 3;
  std::string found;
  for (Text key : keys) {
    if (same_word(key, name)) return key;
    if (name.size() >= kLeastLetters && absl::StartsWithIgnoreCase(key, name) &&
        (found.empty() || key.size() < found.size()))
      found = key;
  }
  for (Text key : keys)
    if (absl::StartsWithIgnoreCase(key, name) && !absl::StartsWithIgnoreCase(key, found)) return "";
  return found;
}

absl::Status read_by_type(const RecordSetting& setting, Text value);

// `settings` are those of the record in `to`.
template <typename T, typename Keys>
absl::Status take(const Keys& own_keys, const RecordSettings& settings, const Setting& setting,
                  T* to, uint64_t* mask) {
  static const auto* const rows = [&settings] {  // the table is the same for every record
    auto* const by_key = new std::map<std::string, size_t>;
    for (size_t i = 0; i < settings.size(); ++i)
      for (const auto key : absl::StrSplit(settings[i].slurm_keys, ' ', absl::SkipEmpty()))
        by_key->emplace(key, i);
    return by_key;
  }();
  static const auto* const names = [&own_keys] {
    auto* const all = new std::vector<std::string>;
    for (const auto& [key, row] : *rows) all->push_back(key);
    for (const Key<T>& own : own_keys) all->emplace_back(own.key);
    return all;
  }();
  const std::string name = full_key(*names, setting.key);
  if (name.empty()) return absl::FailedPreconditionError("unknown setting");
  const auto row = rows->find(name);
  const auto own = std::find_if(std::begin(own_keys), std::end(own_keys),
                                [&name](const Key<T>& key) { return name == key.key; });
  if (own == std::end(own_keys))
    RETURN_IF_ERROR(read_by_type(settings[row->second], setting.value));
  else if (own->read == nullptr)
    return absl::UnimplementedError(own->instead);
  else
    RETURN_IF_ERROR(own->read(setting.value, to));
  if (mask != nullptr && row != rows->end()) *mask |= settings[row->second].change;
  return absl::OkStatus();
}

// ---- partitions

absl::Status read_hosts(Text value, QueueSettings* to) {
  to->queue.hosts = same_word(value, "ALL") ? "" : value.empty() ? kNoHosts : value;
  return HostNames::parse(to->queue.hosts).status();
}

// In Slurm, an amount per node replaces the one per CPU.
absl::Status read_memory_per_host(Text value, QueueSettings* to) {
  RETURN_IF_ERROR(read_count(value, &to->queue.default_memory_mb));
  if (to->queue.default_memory_mb == 0) return absl::OkStatus();
  to->queue.default_memory_per_cpu_mb = 0;
  to->mask |= bit_of(QueueChange::default_memory_per_cpu_mb);
  return absl::OkStatus();
}

absl::Status read_state(Text value, QueueSettings* to) {
  constexpr struct {
    const char* state;
    QueueAction submissions, starts;
  } kStates[] = {{"UP", QueueAction::kOpen, QueueAction::kStart},
                 {"DOWN", QueueAction::kOpen, QueueAction::kStop},
                 {"DRAIN", QueueAction::kClose, QueueAction::kStart},
                 {"INACTIVE", QueueAction::kClose, QueueAction::kStop}};
  for (const auto& known : kStates)
    if (same_word(value, known.state)) to->actions = {known.submissions, known.starts};
  return to->actions.empty() ? wrong(value) : absl::OkStatus();
}

absl::Status read_preemption(Text value, QueueSettings* to) {
  to->queue.preemptible = same_word(value, "REQUEUE");
  if (to->queue.preemptible || same_word(value, "OFF")) return absl::OkStatus();
  return absl::UnimplementedError(
      "only REQUEUE and OFF are supported; preempted jobs are always requeued");
}

// In a queue, 0 would mean no limit.
template <uint32_t Queue::*limit, absl::Status (*read)(Text, uint32_t*)>
absl::Status read_queue_limit(Text value, QueueSettings* to) {
  RETURN_IF_ERROR(read(value, &(to->queue.*limit)));
  if (to->queue.*limit != 0 || is_none(value)) return absl::OkStatus();
  return absl::FailedPreconditionError("a queue cannot have a limit of 0; use State=INACTIVE");
}

absl::Status read_allowed_accounts(Text value, QueueSettings* to) {
  RETURN_IF_ERROR(read_names(value, &to->queue.allowed_accounts));
  to->queue.allow_sub_accounts = !to->queue.allowed_accounts.empty();
  if (to->queue.allow_sub_accounts) to->mask |= bit_of(QueueChange::allow_sub_accounts);
  return absl::OkStatus();
}

absl::Status read_groups(Text value, QueueSettings* to) {
  const bool root_only = !to->queue.allowed_users.empty();
  return read_names(root_only ? "" : value, &to->queue.allowed_groups);
}

absl::Status read_root_only(Text value, QueueSettings* to) {
  bool yes = false;
  RETURN_IF_ERROR(read_yes(value, &yes));
  to->queue.allowed_users.assign(yes ? 1 : 0, "root");
  if (!yes) return absl::OkStatus();
  to->queue.allowed_groups.clear();
  to->mask |= bit_of(QueueChange::allowed_groups);
  return absl::OkStatus();
}

absl::Status read_limits_qos(Text value, QueueSettings* to) {
  to->queue.limits_qos = same_word(value, "N/A") ? "" : value;
  return absl::OkStatus();
}

absl::Status read_min_nodes(Text value, QueueSettings* to) {
  return unenforced_above_0(value == "1" ? "" : value, to);
}

absl::Status read_kill_on_bad_exit(Text value, QueueSettings* to) {
  return absl::SimpleAtob(value, &to->queue.kill_on_bad_exit) ? absl::OkStatus() : wrong(value);
}

absl::Status read_oversubscription(Text value, QueueSettings* to) {
  to->queue.exclusive = same_word(value, "EXCLUSIVE");
  if (to->queue.exclusive || same_word(value, "NO")) return absl::OkStatus();
  return absl::UnimplementedError("jobs do not share CPUs; use NO or EXCLUSIVE");
}

constexpr Key<QueueSettings> kPartition[] = {
    {"DefMemPerNode", read_memory_per_host},
    {"AllowAccounts", read_allowed_accounts},
    {"AllowGroups", read_groups},
    {"GraceTime",
     [](Text value, QueueSettings* to) { return read_count(value, &to->queue.preempt_notice_s); }},
    {"KillOnBadExit", read_kill_on_bad_exit},
    {"WaitTime",
     [](Text value, QueueSettings* to) { return read_count(value, &to->queue.wait_time_s); }},
    {"MaxNodes", read_queue_limit<&Queue::max_nodes, read_count>},
    {"MaxTime", read_queue_limit<&Queue::max_time_s, read_time>},
    {"Nodes", read_hosts},
    {"OverSubscribe", read_oversubscription},
    {"Shared", read_oversubscription},
    {"PreemptMode", read_preemption},
    {"QOS", read_limits_qos},
    {"RootOnly", read_root_only},
    {"State", read_state},
    {"AllocNodes", unenforced<QueueSettings>},
    {"MaxCPUsPerNode", unenforced_above_0<QueueSettings>},
    {"MaxCPUsPerSocket", unenforced_above_0<QueueSettings>},
    {"MaxMemPerNode", unenforced_above_0<QueueSettings>},
    {"MinNodes", read_min_nodes},
    {"ReqResv", unenforced<QueueSettings>},
};

// Those, and the keys that have no equivalent.
const std::vector<Key<QueueSettings>>& partition_keys() {
  static const auto* const keys = [] {
    auto* const all =
        new std::vector<Key<QueueSettings>>(std::begin(kPartition), std::end(kPartition));
    for (const SlurmKeys& row : all_slurm_keys()) {
      if (!same_word(row.scope, "PartitionName") || row.effect == SlurmKeys::kConverted) continue;
      for (const absl::string_view name : absl::StrSplit(row.names, ' '))
        all->push_back({{name.data(), name.size()}, nullptr, row.xce});
    }
    return all;
  }();
  return *keys;
}

// ---- accounts and qualities of service

// "100", "10G", or "-1" for no limit. Memory is in MiB unless it has a unit.
absl::StatusOr<std::optional<uint64_t>> parse_amount(Text value, bool memory) {
  if (is_none(value)) return std::optional<uint64_t>();
  const std::string units = memory ? "MGTP" : " KMGT";
  const size_t unit = units.find(absl::ascii_toupper(value.back()));
  uint64_t number = 0;
  if (!absl::SimpleAtoi(value.substr(0, value.size() - (unit == units.npos ? 0 : 1)), &number))
    return wrong(value);
  return std::optional(
      saturating_multiply(number, uint64_t{1} << (unit == units.npos ? 0 : 10 * unit)));
}

absl::Status read_limit(Text value, QuotaField field, Quota* to) {
  std::optional<uint32_t> limit;
  if (field == &Quota::max_time_s) {
    RETURN_IF_ERROR(read_time(value, &limit.emplace()));
    if (is_none(value)) limit.reset();
  } else {
    const bool memory = field == &Quota::max_memory_mb || field == &Quota::max_job_memory_mb;
    ASSIGN_OR_RETURN(const std::optional<uint64_t> amount, parse_amount(value, memory));
    if (amount) limit = static_cast<uint32_t>(std::min<uint64_t>(*amount, UINT32_MAX));
  }
  set_quota_limit(to, field, limit);
  // Older releases stored MaxSubmit there.
  if (field == &Quota::max_submitted) set_quota_limit(to, &Quota::max_pending, std::nullopt);
  return absl::OkStatus();
}

absl::Status read_by_type(const RecordSetting& setting, Text value) {
  using Type = SettingType;
  switch (setting.type) {
    case Type::kBillingWeights:
      RETURN_IF_ERROR(BillingWeights::parse(value).status());
      [[fallthrough]];
    case Type::kText: *setting.value<std::string>() = value; return absl::OkStatus();
    case Type::kAllowedNames: return read_names(value, setting.value<std::vector<std::string>>());
    case Type::kOptionalNames:
      *setting.value<std::vector<std::string>>() = split_commas(value);
      return same_word(value, "ALL") ? wrong(value) : absl::OkStatus();
    case Type::kYesNo:
    case Type::kMark: return read_yes(value, setting.value<bool>());
    case Type::kInteger:
      return absl::SimpleAtoi(value, setting.value<int32_t>()) ? absl::OkStatus() : wrong(value);
    case Type::kOptionalCount:
    case Type::kMemory:
    case Type::kMemoryLimit: return read_count(value, setting.value<uint32_t>());
    case Type::kTimeLimit:
    case Type::kDuration: return read_time(value, setting.value<uint32_t>());
    case Type::kQuota:
    case Type::kTimeQuota: {
      const QuotaLimit limit = std::get<QuotaLimit>(setting.field);
      return read_limit(value, limit.field, limit.quota);
    }
    default: return absl::InternalError("this key needs a reader of its own");
  }
}

// Calls take(name, value) for each part of "cpu=100,gres/gpu=4", and returns the first error.
template <typename Take>
absl::Status each_resource(Text list, const Take& take) {
  absl::Status status;
  for (const std::string& part : split_commas(list)) {
    const Setting one = read_setting(part);
    status.Update(one.value.empty() ? wrong(part)
                                    : take(absl::AsciiStrToLower(one.key), one.value));
  }
  return status;
}

absl::Status no_such_limit(Text resource, Text value) {
  if (is_none(value)) return absl::OkStatus();
  return absl::FailedPreconditionError("XCE cannot enforce this limit on " + resource);
}

absl::Status read_amounts(Text list, const ResourceLimits& known, Quota* to) {
  return each_resource(list, [&](Text name, Text value) {
    for (const ResourceLimit& limit : known)
      if (name == limit.name) return read_limit(value, limit.field, to);
    return no_such_limit(name, value);
  });
}

absl::Status read_budgets(Text list, std::vector<TimeBudget>* to) {
  return each_resource(list, [&](Text name, Text value) -> absl::Status {
    if (!Resources::kind_named(name) || name == "wall") return no_such_limit(name, value);
    ASSIGN_OR_RETURN(const std::optional<uint64_t> minutes, parse_amount(value, name == "mem"));
    set_budget(name, minutes, to);
    return absl::OkStatus();
  });
}

absl::Status read_wall_budget(Text value, std::vector<TimeBudget>* to) {
  uint32_t seconds = 0;
  RETURN_IF_ERROR(read_time(value, &seconds));
  set_budget("wall", is_none(value) ? std::nullopt : std::optional<uint64_t>((seconds + 59) / 60),
             to);
  return absl::OkStatus();
}

// Which quota a limit goes into. Slurm's Grp limits apply to all jobs together. The Max limits of an
// account are defaults for its users.
Quota* group_quota(Association* of) { return &of->quota; }
Quota* max_quota(Association* of) { return of->user.empty() ? &of->user_defaults : &of->quota; }
Quota* group_quota(Qos* of) { return &of->all; }
Quota* max_quota(Qos* of) { return &of->all; }

// `xce account` and older releases set these for the whole account.
template <QuotaField field>
absl::Status job_limit(Text value, Association* to) {
  set_quota_limit(group_quota(to), field, std::nullopt);
  return read_limit(value, field, max_quota(to));
}
template <typename T>
absl::Status job_amounts(Text value, T* to) {
  return read_amounts(value, kJobResourceLimits, max_quota(to));
}
absl::Status user_amounts(Text value, Qos* to) {
  return read_amounts(value, kGroupResourceLimits, &to->each_user);
}

constexpr char kNoAge[] = "XCE does not limit which jobs gain priority with their age";

// clang-format off
#define XCE_QUOTA_KEYS(T)                                                                          \
  {"GrpTRES",                                                                                      \
   [](Text value, T* to) { return read_amounts(value, kGroupResourceLimits, group_quota(to)); }},  \
  {"GrpTRESMins", [](Text value, T* to) { return read_budgets(value, &to->budgets); }},            \
  {"GrpCPUMins", [](Text value, T* to) { return read_budgets("cpu=" + value, &to->budgets); }},    \
  {"GrpWall", [](Text value, T* to) { return read_wall_budget(value, &to->budgets); }},            \
  {"MaxTRES", job_amounts<T>},                                                                     \
  {"MaxTRESPerJob", job_amounts<T>},                                                               \
  {"GrpCPURunMins", unenforced<T>},                                                                \
  {"GrpTRESRunMins", unenforced<T>},                                                               \
  {"MaxCPUMinsPerJob",                                                                             \
   [](Text value, T* to) { return read_budgets("cpu=" + value, &to->job_budgets); }},              \
  {"MaxTRESMinsPerJob", [](Text value, T* to) { return read_budgets(value, &to->job_budgets); }},  \
  {"MaxTRESPerNode", unenforced<T>},                                                               \
  {"GrpJobsAccrue", nullptr, kNoAge},                                                              \
  {"MinPrioThreshold", nullptr, kNoAge}
// clang-format on

absl::Status read_shares(Text value, Association* to) {
  constexpr char kParentInDumps[] = "2147483647";
  to->parent_shares = same_word(value, "parent") || value == kParentInDumps;
  return read_count(to->parent_shares ? "" : value, &to->shares);
}
absl::Status read_guarantees(Text list, Association* to) {
  return each_resource(list, [to](Text name, Text value) {
    if (name == "cpu") return read_count(value, &to->guaranteed_cpus);
    if (name == "gres/gpu") return read_count(value, &to->guaranteed_gpus);
    return absl::InvalidArgumentError("only cpu and gres/gpu can be guaranteed");
  });
}
absl::Status read_parent(Text value, Association* to) {
  to->parent = same_word(value, "root") ? "" : value;
  return absl::OkStatus();
}
absl::Status read_default_qos(Text value, Association* to) {
  to->default_qos = is_none(value) ? "" : value;
  return absl::OkStatus();
}
absl::Status read_default_account(Text value, Association* to) {
  to->is_default = same_word(value, to->account);
  return absl::OkStatus();
}

// "normal,high" replaces the list. "+high,-low" changes it, and so does a list after QOS+= or QOS-=.
bool has_sign(Text name) { return name.find_first_of("+-") == 0; }
bool replaces_list(Text value, char sign) {
  const std::vector<std::string> names = split_commas(value);
  return sign == '\0' && std::none_of(names.begin(), names.end(), has_sign);
}

absl::StatusOr<std::vector<std::string>> changed_list(Text value, char sign,
                                                      std::vector<std::string> list) {
  for (std::string& name : split_commas(value)) {
    if (has_sign(name)) {
      sign = name[0];
      name.erase(0, 1);
    }
    if (sign == '\0') return wrong(value);
    if (sign == '-') list.erase(std::remove(list.begin(), list.end(), name), list.end());
    if (sign == '+' && std::count(list.begin(), list.end(), name) == 0) list.push_back(name);
  }
  return list;
}

absl::Status read_qos(Text value, char sign, const InheritedQos& inherited, Association* to) {
  if (replaces_list(value, sign)) return read_names(value, &to->qos);
  ASSIGN_OR_RETURN(std::vector<std::string> list,
                   changed_list(value, sign, to->qos.empty() ? inherited.allowed : to->qos));
  if (list.empty())
    return absl::FailedPreconditionError(
        "cannot remove the last QOS; to block submissions, set MaxSubmitJobs=0");
  to->qos = std::move(list);
  return absl::OkStatus();
}

// The first QOS of a list is the default. Slurm's is "normal" unless another one is set.
void put_default_first(const InheritedQos& inherited, Association* of) {
  for (const std::string& name : {of->default_qos, inherited.by_default, std::string(kNormalQos)}) {
    const auto found = std::find(of->qos.begin(), of->qos.end(), name);
    if (found == of->qos.end()) continue;
    std::rotate(of->qos.begin(), found, found + 1);
    return;
  }
}

// A user's Max limits are the user's own.
RecordSettings slurm_settings_of(Association* of) {
  RecordSettings settings = settings_of(of);
  for (RecordSetting& setting : settings)
    if (setting.is_per_user) std::get<QuotaLimit>(setting.field).quota = max_quota(of);
  return settings;
}

constexpr Key<Association> kAccount[] = {
    XCE_QUOTA_KEYS(Association),
    {"Fairshare", read_shares},
    {"Shares", read_shares},
    {"GuaranteedTRES", read_guarantees},  // not in Slurm
    {"Parent", read_parent},
    {"DefaultQOS", read_default_qos},
    {"DefaultAccount", read_default_account},
    {"MaxCPUs", job_limit<&Quota::max_job_cpus>},
    {"MaxCPUsPerJob", job_limit<&Quota::max_job_cpus>},
    {"MaxNodes", job_limit<&Quota::max_nodes>},
    {"MaxNodesPerJob", job_limit<&Quota::max_nodes>},
    {"MaxWall", job_limit<&Quota::max_time_s>},
    {"MaxWallDurationPerJob", job_limit<&Quota::max_time_s>},
    {"AdminLevel", nullptr, "only a user can have this setting"},
    {"Comment", nullptr, "use Description"},
    {"Coordinator", nullptr, "use 'sacctmgr add coordinator'"},
    {"DefaultWCKey", nullptr, "XCE does not support workload keys (wckeys)"},
    {"MaxJobsAccrue", nullptr, kNoAge},
    {"Priority", nullptr, "set the priority on a QOS instead"},
    {"WCKeys", nullptr, "XCE does not support workload keys (wckeys)"},
};

// `sign` is that of Flags+= or Flags-=. The import keeps DenyOnLimit beside a flag that is refused.
absl::Status read_qos_flags(Text value, char sign, Qos* to) {
  const std::vector<std::string> flags = split_commas(value);
  const auto has = [&flags](const char* name) {
    return std::any_of(flags.begin(), flags.end(),
                       [name](Text flag) { return same_word(flag, name); });
  };
  if (sign == '\0' || has("DenyOnLimit")) to->deny_on_limit = sign != '-' && has("DenyOnLimit");
  for (const char* const flag : {"RequiresReservation", "Relative"})
    if (sign != '-' && has(flag))
      return absl::FailedPreconditionError(absl::StrCat("XCE cannot enforce the flag ", flag));
  for (const std::string& flag : flags)
    if (!same_word(flag, "DenyOnLimit") && !same_word(flag, "NoDecay") && !is_none(flag))
      return absl::UnimplementedError("unsupported QOS flag " + flag);
  return absl::OkStatus();
}

absl::Status read_usage_factor(Text value, Qos* /*to*/) {
  double factor = 1;
  if (!is_none(value) && !absl::SimpleAtod(value, &factor)) return wrong(value);
  constexpr char kInstead[] =
      "usage factors are not supported; set TRESBillingWeights on a queue instead";
  return factor == 1  ? absl::OkStatus()
         : factor < 1 ? absl::UnimplementedError(kInstead)
                      : absl::FailedPreconditionError(kInstead);
}

absl::Status read_preempted(Text value, char sign, Qos* to) {
  if (replaces_list(value, sign)) {
    to->preempts = split_commas(value);
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(to->preempts, changed_list(value, sign, to->preempts));
  return absl::OkStatus();
}

absl::Status read_qos_preempt_mode(Text value, Qos* /*to*/) {
  if (same_word(value, "cluster") || same_word(value, "REQUEUE")) return absl::OkStatus();
  return absl::UnimplementedError(
      "only REQUEUE is supported; preempted jobs are requeued unless they have --no-requeue");
}

absl::Status refuse_limit_per_account(Text value, Qos* to) {
  if (unenforced(value, to).ok()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      "set limits per account with 'xce qos modify', as in --max-running-per-account N or "
      "--max-cpus-per-account N");
}

absl::Status read_minimum_sizes(Text list, Qos* to) {
  return each_resource(list, [to](Text name, Text value) {
    for (const auto& [known, field] : kMinimumSizes)
      if (name == known) return read_count(value, &(to->*field));
    return no_such_limit(name, value);
  });
}

constexpr Key<Qos> kQos[] = {
    XCE_QUOTA_KEYS(Qos),
    {"Flags", [](Text value, Qos* to) { return read_qos_flags(value, '\0', to); }},
    {"UsageFactor", read_usage_factor},
    {"MaxTRESPerUser", user_amounts},
    {"MaxTRESPU", user_amounts},
    {"LimitFactor", unenforced<Qos>},
    {"MaxJobsPA", refuse_limit_per_account},
    {"MaxJobsPerAccount", refuse_limit_per_account},
    {"MaxSubmitJobsPerAccount", unenforced<Qos>},
    {"MaxSubmitPA", unenforced<Qos>},
    {"MaxTRESPA", refuse_limit_per_account},
    {"MaxTRESPerAccount", refuse_limit_per_account},
    {"MinTRESPerJob", read_minimum_sizes},
    {"UsageThreshold", unenforced<Qos>},
    {"GraceTime", nullptr, "set GraceTime on the partition instead"},
    {"MaxJobsAccruePA", nullptr, kNoAge},
    {"MaxJobsAccruePU", nullptr, kNoAge},
    {"MaxJobsAccruePerAccount", nullptr, kNoAge},
    {"MaxJobsAccruePerUser", nullptr, kNoAge},
    {"Preempt", [](Text value, Qos* to) { return read_preempted(value, '\0', to); }},
    {"PreemptMode", read_qos_preempt_mode},
};
#undef XCE_QUOTA_KEYS

}  // namespace

bool same_word(std::string_view a, std::string_view b) {
  return absl::EqualsIgnoreCase(absl::string_view(a.data(), a.size()),
                                absl::string_view(b.data(), b.size()));
}

Setting read_setting(const std::string& word) {
  const size_t equals = word.find('=');
  return {word.substr(0, equals), equals == word.npos ? "" : word.substr(equals + 1)};
}

absl::StatusOr<uint32_t> parse_slurm_time(const std::string& text) {
  if (is_none(text) || text.find_first_not_of("0:-") == text.npos) return 0;
  if (text.find('.') != text.npos)
    return absl::InvalidArgumentError("a time cannot have a decimal point; use H:M:S");
  const bool minutes = text.find_first_not_of("0123456789") == text.npos;
  return parse_duration_s(minutes ? text + ":00" : text);
}

absl::StatusOr<SiteRole> parse_admin_level(const std::string& text) {
  const auto means = [&text](std::string_view word) {
    return !text.empty() && same_word(text, word.substr(0, text.size()));
  };
  if (means("None")) return SiteRole::kUser;
  if (means("Operator")) return SiteRole::kOperator;
  if (means("Administrator") || means("SuperUser")) return SiteRole::kAdministrator;
  return absl::InvalidArgumentError("AdminLevel must be None, Operator or Administrator");
}

absl::Status take_setting(const Setting& setting, QueueSettings* to) {
  return take(partition_keys(), settings_of(&to->queue), setting, to, &to->mask);
}
absl::Status take_setting(const Setting& setting, Association* to, const InheritedQos& inherited) {
  const size_t sign = setting.key.find_first_of("+-");
  const std::string key = setting.key.substr(0, sign);
  const bool list = same_word(key, "QOS") || same_word(key, "QosLevel");
  RETURN_IF_ERROR(
      list ? read_qos(setting.value, sign == key.npos ? '\0' : setting.key[sign], inherited, to)
           : take(kAccount, slurm_settings_of(to), setting, to, nullptr));
  if (list || !to->default_qos.empty()) put_default_first(inherited, to);
  return absl::OkStatus();
}
absl::Status take_setting(const Setting& setting, Qos* to) {
  if (same_word(setting.key, "Preempt+") || same_word(setting.key, "Preempt-"))
    return read_preempted(setting.value, setting.key.back(), to);
  if (same_word(setting.key, "Flags+") || same_word(setting.key, "Flags-"))
    return read_qos_flags(setting.value, setting.key.back(), to);
  return take(kQos, settings_of(to), setting, to, nullptr);
}

}  // namespace xce::cli
