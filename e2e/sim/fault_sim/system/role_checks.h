// Follows the roles through the log, and checks that no accepted command exceeds its sender's role.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_ROLE_CHECKS_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_ROLE_CHECKS_H_

#include "e2e/sim/fault_sim/system/scene.h"

namespace xce::sim {

// Call it before the LogObserver sees the entry. It updates Scene::rights and Scene::acted_as.
void check_roles(Scene& scene, const Entry& entry, const state::Applied& applied);

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_ROLE_CHECKS_H_
