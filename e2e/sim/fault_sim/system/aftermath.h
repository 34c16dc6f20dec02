// After the faults: an administrator lifts every restriction, and all jobs must end.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_AFTERMATH_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_AFTERMATH_H_

#include <optional>
#include <set>
#include <string>
#include <utility>

#include "e2e/sim/fault_sim/system/scene.h"

namespace xce::sim {

// Runs on a thread of a simulated process until that process ends. `dead` are the hosts that never
// return.
void clean_up_as_administrator(Scene& scene, const std::set<std::string>& dead);

// The first job that has not ended or resource that is not free, with the rule that says it must be.
std::optional<std::pair<Rule, std::string>> unfinished_business(const Scene& scene,
                                                                const std::set<std::string>& dead);

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_AFTERMATH_H_
