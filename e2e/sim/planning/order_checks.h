// Computes the order of waiting jobs from the manual, and compares it with the scheduler's line.
// The other checks use that line, which thus decides only what the manual leaves open. PURE.
#ifndef XCE_E2E_SIM_PLANNING_ORDER_CHECKS_H_
#define XCE_E2E_SIM_PLANNING_ORDER_CHECKS_H_

#include "e2e/sim/planning/bills.h"

namespace xce::planning {

void check_order(const Situation& now, const ShareUsage& usage, Findings* findings);

}  // namespace xce::planning

#endif  // XCE_E2E_SIM_PLANNING_ORDER_CHECKS_H_
