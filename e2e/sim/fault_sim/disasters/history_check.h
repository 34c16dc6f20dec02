// Passes the ended jobs of a run through the real job history.
#ifndef XCE_E2E_SIM_FAULT_SIM_DISASTERS_HISTORY_CHECK_H_
#define XCE_E2E_SIM_FAULT_SIM_DISASTERS_HISTORY_CHECK_H_

#include "e2e/sim/fault_sim/disasters/scene.h"

namespace xce::sim::disasters {

// At the end of a run: a history with room for all ended jobs must keep them all.
void check_history(Scene& scene);

}  // namespace xce::sim::disasters

#endif  // XCE_E2E_SIM_FAULT_SIM_DISASTERS_HISTORY_CHECK_H_
