#include "frontend/text/slurm_settings.h"

#include <algorithm>
#include <cstddef>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "frontend/text/parse.h"
#include "libxce/base/status_macros.h"
#include "libxce/model/host_names.h"

namespace xce::cli {
namespace {

absl::Status wrong(const std::string& value) {
  return absl::InvalidArgumentError("'" + value + "' makes no sense here");
}

bool is_none(const std::string& value) {
  for (const char* word : {"", "-1", "UNLIMITED", "INFINITE", "NONE"})
    if (same_word(value, word)) return true;
  return false;
}

absl::Status read_count(const std::string& value, uint32_t* to) {
  *to = 0;
  return is_none(value) || absl::SimpleAtoi(value, to) ? absl::OkStatus() : wrong(value);
}

absl::Status read_time(const std::string& value, uint32_t* to) {
  const auto time = parse_slurm_time(value);
  if (!time.ok()) return wrong(value);
  *to = *time;
  return absl::OkStatus();
}

absl::Status read_yes(const std::string& value, bool* to) {
  *to = same_word(value, "YES");
  return *to || same_word(value, "NO") ? absl::OkStatus() : wrong(value);
}

absl::Status read_names(const std::string& value, std::vector<std::string>* to) {
  *to = same_word(value, "ALL") ? std::vector<std::string>() : split_commas(value);
  return absl::OkStatus();
}

template <typename T>
struct Key {
  const char* key;
  absl::Status (*read)(const std::string& value, T* to);  // null: there is no such thing
  const char* instead = "";
  uint32_t change = 0;  // of QueueChange
};

template <typename T, size_t n>
absl::Status take(const Key<T> (&keys)[n], const Setting& setting, T* to, uint32_t* mask) {
  for (const Key<T>& key : keys) {
    if (!same_word(key.key, setting.key)) continue;
    if (key.read == nullptr) return absl::UnimplementedError(key.instead);
    RETURN_IF_ERROR(key.read(setting.value, to));
    *mask |= key.change;
    return absl::OkStatus();
  }
  return absl::UnimplementedError("there is nothing like it");
}

// ---- partitions

using Text = const std::string&;

absl::Status read_hosts(Text value, QueueSettings* to) {
  to->queue.hosts = same_word(value, "ALL") ? "" : value;
  return HostNames::parse(to->queue.hosts).status();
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
  return absl::UnimplementedError("jobs that give way are put back into their queue: REQUEUE");
}

constexpr Key<QueueSettings> kPartition[] = {
    {"AllowAccounts",
     [](Text value, QueueSettings* to) { return read_names(value, &to->queue.allowed_accounts); },
     "", bit_of(QueueChange::allowed_accounts)},
    {"AllowGroups",
     [](Text value, QueueSettings* to) { return read_names(value, &to->queue.allowed_groups); }, "",
     bit_of(QueueChange::allowed_groups)},
    {"AllowQos",
     [](Text value, QueueSettings* to) { return read_names(value, &to->queue.allowed_qos); }, "",
     bit_of(QueueChange::allowed_qos)},
    {"Default",
     [](Text value, QueueSettings* to) { return read_yes(value, &to->queue.is_default); }, "",
     bit_of(QueueChange::is_default)},
    {"DefaultTime",
     [](Text value, QueueSettings* to) { return read_time(value, &to->queue.default_time_s); }, "",
     bit_of(QueueChange::default_time_s)},
    {"DefMemPerCPU",
     [](Text value, QueueSettings* to) {
       return read_count(value, &to->queue.default_memory_per_cpu_mb);
     },
     "", bit_of(QueueChange::default_memory_per_cpu_mb)},
    {"MaxNodes",
     [](Text value, QueueSettings* to) { return read_count(value, &to->queue.max_nodes); }, "",
     bit_of(QueueChange::max_nodes)},
    {"MaxTime",
     [](Text value, QueueSettings* to) { return read_time(value, &to->queue.max_time_s); }, "",
     bit_of(QueueChange::max_time_s)},
    {"Nodes", read_hosts, "", bit_of(QueueChange::hosts)},
    {"PreemptMode", read_preemption, "", bit_of(QueueChange::preemptible)},
    {"PriorityTier",
     [](Text value, QueueSettings* to) {
       return absl::SimpleAtoi(value, &to->queue.priority) ? absl::OkStatus() : wrong(value);
     },
     "", bit_of(QueueChange::priority)},
    {"State", read_state},
    {"DefMemPerNode", nullptr, "give the memory of a processor: DefMemPerCPU"},
    {"DenyAccounts", nullptr, "name those that may: AllowAccounts"},
    {"DenyQos", nullptr, "name those that may: AllowQos"},
    {"MaxCPUsPerNode", nullptr, "give the queue hosts of its own"},
    {"MinNodes", nullptr, "small jobs are taken, too"},
    {"OverSubscribe", nullptr, "no two jobs share a processor; --exclusive gives whole hosts"},
    {"OverTimeLimit", nullptr, "give the queue a longer MaxTime"},
    {"PriorityJobFactor", nullptr, "PriorityTier orders the queues"},
    {"QOS", nullptr, "limit the queue itself: xce queue modify"},
    {"TRESBillingWeights", nullptr, "fair share counts processors"},
};

// ---- accounts and qualities of service

struct Amount {
  const char* name;  // of a trackable resource
  uint32_t Quota::*limit;
};
constexpr Amount kTogether[] = {{"cpu", &Quota::max_cpus}, {"gres/gpu", &Quota::max_gpus}};
constexpr Amount kEachJob[] = {{"node", &Quota::max_nodes}};

// "cpu=100,gres/gpu=4".
template <size_t n>
absl::Status read_amounts(const std::string& value, const Amount (&known)[n], Quota* to) {
  for (const std::string& part : split_commas(value)) {
    const Setting one = read_setting(part);
    const Amount* const found = std::find_if(
        known, known + n, [&](const Amount& amount) { return same_word(amount.name, one.key); });
    if (found == known + n)
      return absl::UnimplementedError(absl::StrCat("there is no such limit on ", one.key));
    RETURN_IF_ERROR(read_count(one.value, &(to->*found->limit)));
  }
  return absl::OkStatus();
}

// XCE's limits are of what an account or a quality of service has together, and of one job.
#define XCE_QUOTA_KEYS(T, quota)                                                                  \
  {"GrpJobs", [](Text value, T* to) { return read_count(value, &to->quota.max_running); }},       \
      {"GrpSubmitJobs",                                                                           \
       [](Text value, T* to) { return read_count(value, &to->quota.max_pending); }},              \
      {"GrpSubmit", [](Text value, T* to) { return read_count(value, &to->quota.max_pending); }}, \
      {"GrpTRES", [](Text value, T* to) { return read_amounts(value, kTogether, &to->quota); }},  \
      {"GrpCPUs", [](Text value, T* to) { return read_count(value, &to->quota.max_cpus); }},      \
      {"MaxTRESPerJob",                                                                           \
       [](Text value, T* to) { return read_amounts(value, kEachJob, &to->quota); }},              \
      {"MaxTRES", [](Text value, T* to) { return read_amounts(value, kEachJob, &to->quota); }},   \
      {"MaxNodes", [](Text value, T* to) { return read_count(value, &to->quota.max_nodes); }},    \
      {"MaxWallDurationPerJob",                                                                   \
       [](Text value, T* to) { return read_time(value, &to->quota.max_time_s); }},                \
  {                                                                                               \
    "MaxWall", [](Text value, T* to) { return read_time(value, &to->quota.max_time_s); }          \
  }

constexpr char kForPeople[] = "names of people and places are not kept";

absl::Status read_shares(Text value, Association* to) {
  return same_word(value, "parent") ? (to->shares = 1, absl::OkStatus())
                                    : read_count(value, &to->shares);
}
absl::Status read_parent(Text value, Association* to) {
  to->parent = same_word(value, "root") ? "" : value;
  return absl::OkStatus();
}
absl::Status read_qos(Text value, Association* to) {
  if (value.find_first_of("+-") == 0)
    return absl::UnimplementedError("give the whole list: QOS=normal,high");
  return read_names(value, &to->qos);
}
// The first one of the list.
absl::Status read_default_qos(Text value, Association* to) {
  to->qos.erase(std::remove(to->qos.begin(), to->qos.end(), value), to->qos.end());
  if (!is_none(value)) to->qos.insert(to->qos.begin(), value);
  return absl::OkStatus();
}
absl::Status read_default_account(Text value, Association* to) {
  to->is_default = same_word(value, to->account);
  return absl::OkStatus();
}
absl::Status limit_user(Text value, Association* to, uint32_t Quota::*limit) {
  if (to->user.empty())
    return absl::UnimplementedError(
        "limits of each user of an account are given to the users, or to a QOS");
  return read_count(value, &(to->quota.*limit));
}

constexpr Key<Association> kAccount[] = {
    XCE_QUOTA_KEYS(Association, quota),
    {"Fairshare", read_shares},
    {"Share", read_shares},
    {"Parent", read_parent},
    {"QOS", read_qos},
    {"QosLevel", read_qos},
    {"DefaultQOS", read_default_qos},
    {"DefaultAccount", read_default_account},
    {"MaxJobs",
     [](Text value, Association* to) { return limit_user(value, to, &Quota::max_running); }},
    {"MaxSubmitJobs",
     [](Text value, Association* to) { return limit_user(value, to, &Quota::max_pending); }},
    {"MaxSubmit",
     [](Text value, Association* to) { return limit_user(value, to, &Quota::max_pending); }},
    {"AdminLevel", nullptr, "root administers, and who has a token or certificate of that role"},
    {"Description", nullptr, kForPeople},
    {"Organization", nullptr, kForPeople},
};

constexpr Key<Qos> kQos[] = {
    XCE_QUOTA_KEYS(Qos, all),
    {"Priority",
     [](Text value, Qos* to) {
       return absl::SimpleAtoi(value, &to->priority) ? absl::OkStatus() : wrong(value);
     }},
    {"MaxJobsPerUser",
     [](Text value, Qos* to) { return read_count(value, &to->each_user.max_running); }},
    {"MaxJobsPU",
     [](Text value, Qos* to) { return read_count(value, &to->each_user.max_running); }},
    {"MaxSubmitJobsPerUser",
     [](Text value, Qos* to) { return read_count(value, &to->each_user.max_pending); }},
    {"MaxSubmitPU",
     [](Text value, Qos* to) { return read_count(value, &to->each_user.max_pending); }},
    {"MaxTRESPerUser",
     [](Text value, Qos* to) { return read_amounts(value, kTogether, &to->each_user); }},
    {"MaxTRESPU",
     [](Text value, Qos* to) { return read_amounts(value, kTogether, &to->each_user); }},
    {"Description", nullptr, kForPeople},
    {"Preempt", nullptr, "queues give way to others: xce queue modify --preemptible yes"},
    {"UsageFactor", nullptr, "fair share counts processors"},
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
  if (is_none(text) || text == "0") return 0;
  const bool minutes = text.find_first_not_of("0123456789") == text.npos;
  return parse_duration_s(minutes ? text + ":00" : text);
}

absl::Status take_setting(const Setting& setting, QueueSettings* to) {
  return take(kPartition, setting, to, &to->mask);
}
absl::Status take_setting(const Setting& setting, Association* to) {
  uint32_t none = 0;
  return take(kAccount, setting, to, &none);
}
absl::Status take_setting(const Setting& setting, Qos* to) {
  uint32_t none = 0;
  return take(kQos, setting, to, &none);
}

}  // namespace xce::cli
