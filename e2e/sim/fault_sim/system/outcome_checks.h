// Compares how the controllers say an attempt ended, and what they do next, with what really
// happened on its hosts.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_OUTCOME_CHECKS_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_OUTCOME_CHECKS_H_

#include "e2e/sim/fault_sim/system/scene.h"

namespace xce::sim {

// The attempt has just been released, and `job` is the record after that.
void check_outcome(Scene& scene, const AttemptFacts& attempt, const Job& job);

// A report has replaced the assumed outcome of the attempt, and `job` is the record after that.
void check_late_result(Scene& scene, const AttemptFacts& attempt, const Job& job);

// Checks that no attempt has outlived its time limit, or the wait for a host that has lost power or
// for a signal.
void check_deadlines(Scene& scene);

// Each part of a running job keeps the hosts on which it was placed.
void check_hosts_of_parts(Scene& scene, const AttemptFacts& attempt, const Job& job);

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_OUTCOME_CHECKS_H_
