#include "cli/commands/import/slurm_defaults.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "cli/commands/import/slurm_syntax.h"

namespace xce::cli {

std::vector<Setting> omitted_cluster_settings(const std::vector<Setting>& given,
                                              const std::string& release) {
  const bool is_old = !release.empty() && release < "23.11";
  std::vector<Setting> omitted;
  const auto add = [&](const char* key, const char* value) {
    const auto has_key = [key](const Setting& one) { return same_word(one.key, key); };
    if (std::none_of(given.begin(), given.end(), has_key)) omitted.push_back({key, value});
  };
  add("AccountingStorageEnforce", "none");
  add("DisableRootJobs", "NO");
  add("EnforcePartLimits", "NO");
  add("JobRequeue", "1");
  add("KillWait", "30");
  add("MaxArraySize", "1001");
  add("MaxBatchRequeue", "5");
  add("MaxJobCount", "10000");
  add("MaxStepCount", "40000");
  add("MaxTasksPerNode", "512");
  add("PriorityDecayHalfLife", "7-0");
  add("PriorityMaxAge", "7-0");
  add("PriorityType", is_old ? "priority/basic" : "priority/multifactor");
  add("ReturnToService", "0");
  add("SelectType", is_old ? "select/linear" : "select/cons_tres");
  if (!same_word(value_of(given, "SelectType") + value_of(omitted, "SelectType"), "select/linear"))
    add("SelectTypeParameters", "CR_Core_Memory");
  return omitted;
}

std::vector<Setting> slurm_partition_defaults() {
  return {{"PriorityJobFactor", "1"}, {"PriorityTier", "1"}};
}

bool may_enforce_memory(const std::vector<Setting>& given) {
  const auto has = [&given](const char* key, const char* word) {
    return absl::StrContains(absl::AsciiStrToLower(value_of(given, key)), word);
  };
  return has("TaskPlugin", "cgroup") || has("JobAcctGatherParams", "overmemorykill");
}

}  // namespace xce::cli
