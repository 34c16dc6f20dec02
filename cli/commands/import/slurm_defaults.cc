#include "cli/commands/import/slurm_defaults.h"

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "cli/commands/import/slurm_syntax.h"

namespace xce::cli {
namespace {

constexpr struct PassiveDefault {
  const char *key, *value;
  const char* matters_beside = nullptr;
} kPassiveDefaults[] = {
    {"AccountingStorageTRES", "cpu,mem,energy,node,billing,fs/disk,vmem,pages"},
    {"BcastExclude", "/lib,/usr/lib,/lib64,/usr/lib64"},
    {"CpuFreqGovernors", "OnDemand,Performance,UserSpace"},
    {"GpuFreqDef", "high,memory=high"},
    {"HealthCheckInterval", "0", "HealthCheckProgram"},
    {"InteractiveStepOptions", "--interactive"},  // `scontrol write config` drops the rest
    {"MaxJobId", "67043328"},
    {"MpiDefault", "none"},
    {"PrologEpilogTimeout", "65534", "Epilog"},
    {"PrologEpilogTimeout", "65534", "Prolog"},
    {"ResumeRate", "300", "ResumeProgram"},
    {"SchedulerTimeSlice", "30"},
    {"SuspendRate", "60", "SuspendProgram"},
    {"UnkillableStepTimeout", "60"},
};

}  // namespace

bool is_passive_default(const Setting& setting) {
  return absl::c_any_of(kPassiveDefaults, [&setting](const PassiveDefault& known) {
    return same_word(setting.key, known.key) && same_word(setting.value, known.value);
  });
}

std::vector<Setting> omitted_cluster_settings(const std::vector<Setting>& given) {
  std::vector<Setting> omitted;
  const auto add = [&](const char* key, const char* value) {
    const auto has_key = [key](const Setting& one) { return same_word(one.key, key); };
    if (absl::c_none_of(given, has_key) && absl::c_none_of(omitted, has_key))
      omitted.push_back({key, value});
  };
  add("AccountingStorageEnforce", "none");
  add("DisableRootJobs", "NO");
  add("EnforcePartLimits", "NO");
  add("JobRequeue", "1");
  add("KillWait", "30");
  add("MailProg", "/bin/mail");
  add("MaxArraySize", "1001");
  add("MaxBatchRequeue", "5");
  add("MaxJobCount", "10000");
  add("MaxStepCount", "40000");
  add("MaxTasksPerNode", "512");
  add("PriorityDecayHalfLife", "7-00:00:00");
  add("PriorityMaxAge", "7-00:00:00");
  add("PriorityType", "priority/multifactor");
  add("ReturnToService", "0");
  add("SelectType", "select/cons_tres");
  if (!same_word(value_of(given, "SelectType"), "select/linear"))
    add("SelectTypeParameters", "CR_Core_Memory");
  for (const PassiveDefault& known : kPassiveDefaults)
    if (known.matters_beside != nullptr && !value_of(given, known.matters_beside).empty())
      add(known.key, known.value);
  return omitted;
}

std::vector<Setting> slurm_partition_defaults() {
  return {{"PriorityJobFactor", "1"}, {"PriorityTier", "1"}};
}

bool schedules_memory(const std::vector<Setting>& cluster, const std::vector<Setting>& partition) {
  constexpr char kKey[] = "SelectTypeParameters";
  const std::string own = value_of(partition, kKey);
  const bool inherits = own.empty() || same_word(own, "NONE");
  return absl::StrContains(absl::AsciiStrToLower(inherits ? value_of(cluster, kKey) : own),
                           "_memory");
}

bool may_enforce_memory(const std::vector<Setting>& given, const std::vector<Setting>& cgroups) {
  const auto has = [&given](const char* key, const char* word) {
    return absl::StrContains(absl::AsciiStrToLower(value_of(given, key)), word);
  };
  const bool constrains = same_word(value_of(cgroups, "ConstrainRAMSpace"), "yes") ||
                          same_word(value_of(cgroups, "ConstrainSwapSpace"), "yes");
  return (constrains && has("TaskPlugin", "cgroup")) ||
         has("JobAcctGatherParams", "overmemorykill");
}

}  // namespace xce::cli
