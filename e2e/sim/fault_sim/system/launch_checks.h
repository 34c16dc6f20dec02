// The rule `launch`: one host that cannot start jobs fails none that another host could run, and
// no other host is drained for it.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_LAUNCH_CHECKS_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_LAUNCH_CHECKS_H_

#include "e2e/sim/fault_sim/system/scene.h"

namespace xce::sim {

void check_launches(Scene& scene, const Entry& entry, const state::Applied& applied);

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_LAUNCH_CHECKS_H_
