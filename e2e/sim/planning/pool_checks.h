// Checks which hosts the pools start. PURE.
#ifndef XCE_E2E_SIM_PLANNING_POOL_CHECKS_H_
#define XCE_E2E_SIM_PLANNING_POOL_CHECKS_H_

#include <vector>

#include "e2e/sim/planning/situation.h"

namespace xce::planning {

// A job that waits alone gets as few hosts as possible of the most expensive pool, then of the next
// one, and so on. `now` is the situation before the changes.
void check_prices(const Situation& now, const std::vector<InstanceChange>& changes,
                  Findings* findings);

}  // namespace xce::planning

#endif  // XCE_E2E_SIM_PLANNING_POOL_CHECKS_H_
