// A start delays no earlier job that has a promise. Call it before the start. PURE.
#ifndef XCE_E2E_SIM_PLANNING_PROMISE_CHECKS_H_
#define XCE_E2E_SIM_PLANNING_PROMISE_CHECKS_H_

#include "e2e/sim/planning/rivals.h"

namespace xce::planning {

// For each set of hosts, the first waiting job keeps its time, its victims and its limits.
void check_promises(const Situation& now, const Tenant& started, const Claimants& claimants,
                    Findings* findings);

}  // namespace xce::planning

#endif  // XCE_E2E_SIM_PLANNING_PROMISE_CHECKS_H_
