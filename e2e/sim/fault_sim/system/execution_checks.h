// Checks the processes of the simulated hosts: attempts start once, never overlap, and are not paused
// without a reason.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_EXECUTION_CHECKS_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_EXECUTION_CHECKS_H_

#include "e2e/sim/fault_sim/system/scene.h"

namespace xce::sim {

class ExecutionChecks {
 public:
  explicit ExecutionChecks(Scene* scene) : scene_(*scene) {}

  // The execution is part of the attempt in each call.
  void started(const AttemptFacts& attempt, const Execution& execution);
  void stopped(const AttemptFacts& attempt, const Execution& execution);
  void continued(const AttemptFacts& attempt, const Execution& execution);
  void handles_signal(const AttemptFacts& attempt, const Execution& execution, int number);

 private:
  // A later attempt that has started although nobody accepted the risk of an overlap, or null.
  const AttemptFacts* replacement_of(const AttemptFacts& attempt) const;

  Scene& scene_;
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_EXECUTION_CHECKS_H_
