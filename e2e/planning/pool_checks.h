// Checks which hosts the pools start. PURE.
#ifndef XCE_E2E_PLANNING_POOL_CHECKS_H_
#define XCE_E2E_PLANNING_POOL_CHECKS_H_

#include <vector>

#include "e2e/planning/situation.h"

namespace xce::planning {

// No host starts for a part of a job that a cheaper pool has room for. `state` includes the changes.
void check_prices(const state::State& state, const std::vector<InstanceChange>& changes,
                  Findings* findings);

}  // namespace xce::planning

#endif  // XCE_E2E_PLANNING_POOL_CHECKS_H_
