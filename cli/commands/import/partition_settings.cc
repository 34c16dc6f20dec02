#include "cli/commands/import/partition_settings.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "cli/commands/import/slurm_syntax.h"

namespace xce::cli {
namespace {

void erase_key(const std::string& key, std::vector<Setting>* settings) {
  const auto has_key = [&key](const Setting& setting) { return same_word(setting.key, key); };
  settings->erase(std::remove_if(settings->begin(), settings->end(), has_key), settings->end());
}

bool has_amount(const std::vector<Setting>& settings, const std::string& key) {
  return value_of(settings, key).find_first_of("123456789") != std::string::npos;
}

}  // namespace

std::vector<Setting> effective_partition_settings(std::vector<Setting> of_cluster,
                                                  std::vector<Setting> own) {
  // An amount of memory is either per node or per CPU.
  for (const auto& [per_node, per_cpu] :
       {std::pair("DefMemPerNode", "DefMemPerCPU"), std::pair("MaxMemPerNode", "MaxMemPerCPU")}) {
    if (has_amount(own, per_node)) {
      erase_key(per_cpu, &own);
      erase_key(per_cpu, &of_cluster);
    } else if (has_amount(own, per_cpu)) {
      erase_key(per_node, &of_cluster);
    }
  }
  for (Setting& setting : own) {
    if (same_word(setting.key, "Priority")) {  // the old key means both of the newer ones
      of_cluster.push_back({"PriorityJobFactor", setting.value});
      setting.key = "PriorityTier";
    }
    of_cluster.push_back(std::move(setting));
  }
  return of_cluster;
}

void round_up_time_limits(Queue* queue) {
  constexpr uint32_t kMinuteS = 60;
  for (uint32_t* const limit_s : {&queue->default_time_s, &queue->max_time_s}) {
    if (*limit_s <= UINT32_MAX - kMinuteS) *limit_s += (kMinuteS - *limit_s % kMinuteS) % kMinuteS;
  }
}

}  // namespace xce::cli
