// The rules about what happens to the processes of jobs.
#ifndef XCE_E2E_SIM_FAULT_SIM_DISASTERS_PROCESS_CHECKS_H_
#define XCE_E2E_SIM_FAULT_SIM_DISASTERS_PROCESS_CHECKS_H_

#include "e2e/sim/fault_sim/disasters/scene.h"

namespace xce::sim::disasters {

// Before the execution is added to its placement.
void check_start(Scene& scene, const Placement& placement, const Execution& execution);
// An execution of the placement starts or continues.
void check_overlap(Scene& scene, const Placement& placement);
void check_continuation(Scene& scene, const Placement& placement);
// An execution of the placement gets SIGSTOP.
void check_pause(Scene& scene, const Placement& placement);
// The execution gets its first SIGTERM or SIGKILL.
void check_stop(Scene& scene, const Placement& placement, const Execution& execution);
// The execution gets SIGUSR1. Also records that.
void check_signal(Scene& scene, const Placement& placement, Execution& execution);

}  // namespace xce::sim::disasters

#endif  // XCE_E2E_SIM_FAULT_SIM_DISASTERS_PROCESS_CHECKS_H_
