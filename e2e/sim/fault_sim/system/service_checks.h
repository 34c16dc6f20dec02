// The rule "services": every replica is accounted for, and only one is added beyond the wanted.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_SERVICE_CHECKS_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_SERVICE_CHECKS_H_

#include "e2e/sim/fault_sim/system/scene.h"

namespace xce::sim {

// Call after each entry, before its events reach the history. Records the stop of a replica as a
// cancellation, for the rules about jobs.
void check_services(Scene& scene, const state::Applied& applied);

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_SERVICE_CHECKS_H_
