// Compares the ledger with the true time for which each job ran.
#ifndef XCE_E2E_SIM_FAULT_SIM_DISASTERS_BILLS_H_
#define XCE_E2E_SIM_FAULT_SIM_DISASTERS_BILLS_H_

#include "e2e/sim/fault_sim/disasters/scene.h"

namespace xce::sim::disasters {

// At the end of a run. Each job or series is billed to an account of its own name.
void check_bills(Scene& scene);

}  // namespace xce::sim::disasters

#endif  // XCE_E2E_SIM_FAULT_SIM_DISASTERS_BILLS_H_
