// The settings of the scheduling policy. They are a record of the cluster's configuration, so that
// all schedulers follow the same ones. PURE.
#ifndef XCE_MODEL_CONFIGURATION_SCHEDULING_H_
#define XCE_MODEL_CONFIGURATION_SCHEDULING_H_

#include <vector>

#include "model/types/coded_text.h"
#include "model/types/policy.h"

namespace xce {

inline constexpr char kSchedulingKey[] = "scheduling";  // as from key_of(Policy)

// Those of a cluster that has stored none. An empty Scheduling is not valid.
Scheduling default_scheduling();
// The stored settings, or the defaults.
Scheduling scheduling_in(const std::vector<Policy>& policies);
Policy policy_with(const Scheduling& settings);

bool has_priority_weights(const Scheduling& settings);
bool are_same(const Scheduling& a, const Scheduling& b);
// Empty if the settings are valid, and each of them has an effect.
CodedText check_scheduling(const Scheduling& settings);

}  // namespace xce

#endif  // XCE_MODEL_CONFIGURATION_SCHEDULING_H_
