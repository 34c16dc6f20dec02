// Computes the order of waiting jobs from the manual, and compares it with the line. PURE.
#ifndef XCE_E2E_SIM_PLANNING_ORDER_CHECKS_H_
#define XCE_E2E_SIM_PLANNING_ORDER_CHECKS_H_

#include "e2e/sim/planning/situation.h"

namespace xce::planning {

void check_order(const Situation& now, Findings* findings);

}  // namespace xce::planning

#endif  // XCE_E2E_SIM_PLANNING_ORDER_CHECKS_H_
