// Reduces the planned events of a failing run to a list that still breaks the same rule.
#ifndef XCE_E2E_SIM_FAULT_SIM_SHRINK_H_
#define XCE_E2E_SIM_FAULT_SIM_SHRINK_H_

#include <cstddef>
#include <functional>
#include <vector>

namespace xce::sim {

// `fails` runs the simulation with only the given events, and is true for `events`. Returns a subset
// for which it is true as well. Unless `most_runs` was reached, no single event of the result can be
// left out.
std::vector<size_t> shrink(std::vector<size_t> events,
                           const std::function<bool(const std::vector<size_t>&)>& fails,
                           size_t most_runs);

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SHRINK_H_
