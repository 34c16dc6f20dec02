#include "frontend/text/saved_queue.h"

#include <cstdint>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "model/settings/settings.h"
#include "model/text/parse.h"

namespace xce::cli {
namespace {

// " KEY=VALUE", or "" without a value.
std::string saved_setting(const char* key, const std::string& value) {
  if (value.empty()) return "";
  const bool needs_quotes = value.find_first_of(" \t'\"") != std::string::npos;
  const char* const quote = !needs_quotes ? "" : value.find('"') == std::string::npos ? "\"" : "'";
  return absl::StrCat(" ", key, "=", quote,
                      absl::StrReplaceAll(value, {{"#", "\\#"}, {"\n", " "}, {"\r", " "}}), quote);
}

std::string saved_names(const char* key, const std::vector<std::string>& names,
                        const char* if_empty = "") {
  return saved_setting(key, names.empty() ? if_empty : absl::StrJoin(names, ","));
}

std::string saved_time(uint32_t s) {
  if (s == 0) return "";
  return absl::StrCat(s < 86'400 ? "" : absl::StrCat(s / 86'400, "-"),
                      absl::StrFormat("%02d:%02d:%02d", s / 3600 % 24, s / 60 % 60, s % 60));
}

std::string saved_count(uint32_t count) { return count == 0 ? "" : absl::StrCat(count); }
const char* saved_flag(bool yes) { return yes ? "YES" : "NO"; }

bool is_root_only(const Queue& queue) {
  return queue.allowed_users == std::vector<std::string>{"root"} && queue.allowed_groups.empty();
}

std::string comment_line(Queue queue, bool job_requeue) {
  std::string line = kSavedQueueComment + queue.name;
  if (!is_root_only(queue)) line += saved_names("AllowUsers", queue.allowed_users);
  if (queue.allow_sub_accounts == queue.allowed_accounts.empty())  // not what the import assumes
    line += saved_setting("AllowSubAccounts", saved_flag(queue.allow_sub_accounts));
  for (const RecordSetting& setting : settings_of(&queue))
    if (*setting.saved_key != '\0' && setting.type != SettingType::kYesNo &&
        setting.type != SettingType::kRequeue)
      line += saved_setting(setting.saved_key, saved_count(*setting.value<uint32_t>()));
  if (!queue.requeue && !queue.no_requeue)
    line += saved_setting("Requeue", "DEFAULT");
  else if (queue.requeue != job_requeue)
    line += saved_setting("Requeue", saved_flag(queue.requeue));
  if (queue.all_memory) line += saved_setting("AllMemory", saved_flag(true));
  if (queue.soft_memory) line += saved_setting("SoftMemory", saved_flag(true));
  if (queue.ignore_memory) line += saved_setting("IgnoreMemory", saved_flag(true));
  if (queue.kill_on_bad_exit) line += saved_setting("KillOnBadExit", saved_flag(true));
  return line + "\n";
}

bool read_requeue(const std::string& text, Queue* to) {
  to->requeue = to->no_requeue = false;
  if (same_word(text, "DEFAULT")) return true;
  if (!absl::SimpleAtob(text, &to->requeue)) return false;
  to->no_requeue = !to->requeue;
  return true;
}

std::string partition_line(const Queue& queue) {
  const char* const state =
      queue.open ? (queue.active ? "UP" : "DOWN") : (queue.active ? "DRAIN" : "INACTIVE");
  return absl::StrCat(
      "PartitionName=", queue.name, saved_names("AllowGroups", queue.allowed_groups, "ALL"),
      saved_names("AllowAccounts", queue.allowed_accounts, "ALL"),
      saved_names("DenyAccounts", queue.denied_accounts),
      saved_names("AllowQos", queue.allowed_qos, "ALL"), saved_names("DenyQos", queue.denied_qos),
      " Default=", saved_flag(queue.is_default), saved_setting("QoS", queue.limits_qos),
      saved_setting("DefaultTime", saved_time(queue.default_time_s)),
      " GraceTime=", queue.preempt_notice_s,
      " MaxNodes=", queue.max_nodes == 0 ? "UNLIMITED" : saved_count(queue.max_nodes),
      " MaxTime=", queue.max_time_s == 0 ? "UNLIMITED" : saved_time(queue.max_time_s),
      saved_setting("Nodes", queue.hosts.empty() ? "ALL" : queue.hosts),
      saved_setting("PriorityJobFactor", saved_count(queue.priority_factor)),
      " PriorityTier=", queue.priority, " RootOnly=", saved_flag(is_root_only(queue)),
      saved_setting("OverSubscribe", queue.exclusive ? "EXCLUSIVE" : ""),
      " PreemptMode=", queue.preemptible ? "REQUEUE" : "OFF", " State=", state,
      queue.default_memory_per_cpu_mb != 0  // Slurm has one or the other
          ? saved_setting("DefMemPerCPU", saved_count(queue.default_memory_per_cpu_mb))
          : saved_setting("DefMemPerNode", saved_count(queue.default_memory_mb)),
      saved_setting("MaxMemPerCPU", saved_count(queue.max_memory_per_cpu_mb)),
      saved_setting("TRESBillingWeights", queue.billing_weights), "\n");
}

}  // namespace

std::string saved_queue_lines(const Queue& queue, bool job_requeue) {
  return comment_line(queue, job_requeue) + partition_line(queue);
}

absl::Status take_saved_setting(const Setting& setting, Queue* to) {
  if (same_word(setting.key, "AllowUsers")) {
    to->allowed_users = split_commas(setting.value);
    return absl::OkStatus();
  }
  for (const RecordSetting& known : settings_of(to)) {
    if (*known.saved_key == '\0' || !same_word(setting.key, known.saved_key)) continue;
    if (known.type == SettingType::kRequeue ? read_requeue(setting.value, to)
        : known.type == SettingType::kYesNo
            ? absl::SimpleAtob(setting.value, known.value<bool>())
            : absl::SimpleAtoi(setting.value, known.value<uint32_t>()))
      return absl::OkStatus();
  }
  return absl::InvalidArgumentError("invalid setting in the #XCE comment");
}

}  // namespace xce::cli
