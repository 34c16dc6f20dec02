// Every waiting job has a reason, and the cause that it names is really in the way. PURE.
#ifndef XCE_E2E_SIM_PLANNING_REASON_CHECKS_H_
#define XCE_E2E_SIM_PLANNING_REASON_CHECKS_H_

#include "e2e/sim/planning/situation.h"

namespace xce::planning {

// The job must have a reason.
bool has_true_reason(const Situation& now, const Waiter& job);
// Call it once the rounds have settled and the reasons are stored.
void check_reasons(const Situation& now, Findings* findings);

}  // namespace xce::planning

#endif  // XCE_E2E_SIM_PLANNING_REASON_CHECKS_H_
