#include "model/configuration/scheduling.h"

#include <cstdint>

#include "model/codes/scheduling.h"
#include "model/configuration/records.h"

namespace xce {

Scheduling default_scheduling() {
  constexpr uint32_t kWeekS = 7 * 86'400;
  Scheduling settings;
  settings.backfill = "shortest";
  settings.fair_share_half_life_s = settings.overdue_after_s = settings.priority_max_age_s = kWeekS;
  settings.dead_dependencies = "end";
  return settings;
}

Scheduling scheduling_in(const std::vector<Policy>& policies) {
  for (const Policy& policy : policies) {
    if (policy.kind == PolicyKind::kScheduling) return policy.scheduling;
  }
  return default_scheduling();
}

Policy policy_with(const Scheduling& settings) {
  Policy policy;
  policy.kind = PolicyKind::kScheduling;
  policy.scheduling = settings;
  return policy;
}

bool has_priority_weights(const Scheduling& settings) {
  return (settings.priority_weight_age | settings.priority_weight_size |
          settings.priority_weight_fair_share | settings.priority_weight_qos |
          settings.priority_weight_queue) != 0;
}

bool are_same(const Scheduling& a, const Scheduling& b) {
  return settings_hash(a) == settings_hash(b);
}

CodedText check_scheduling(const Scheduling& settings) {
  const std::string& mode = settings.backfill;
  if (mode != "none" && mode != "easy" && mode != "shortest" && mode != "conservative") {
    return code::kInvalidBackfill();
  }
  if (settings.dead_dependencies != "end" && settings.dead_dependencies != "wait") {
    return code::kInvalidDeadDependencies();
  }
  if (settings.priority_weight_fair_share != 0 && settings.fair_share_half_life_s == 0) {
    return code::kFairShareWeightWithoutHalfLife();
  }
  if (settings.smallest_first && has_priority_weights(settings)) {
    return code::kSmallestFirstWithWeights();
  }
  return {};
}

}  // namespace xce
