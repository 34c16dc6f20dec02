// Checks that a change of an account gives nobody more than was delegated to its sender. Each step
// keeps these rules, so every sequence of steps does.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_DELEGATION_CHECKS_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_DELEGATION_CHECKS_H_

#include "e2e/sim/fault_sim/system/scene.h"

namespace xce::sim {

// For an accepted command of a user who is not an administrator.
void check_delegated_change(Scene& scene, const Subject& sender, const PolicyControl& control,
                            const Rights& before, const Rights& after);

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_DELEGATION_CHECKS_H_
