// A script's srun, as far as it takes part in the verdict protocol (e2e/sim/verdict/README.md). It
// sees its tasks' ends and the log directly, and reaches the real shepherd's decisions.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_SRUN_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_SRUN_H_

#include <functional>

#include "e2e/sim/fault_sim/system/scene.h"

namespace xce::sim {

// For a thread of the script.
class Srun {
 public:
  // `step` is the answer to the request `spec`.
  Srun(Scene* scene, const AttemptFacts* attempt, const JobSpec& spec, const Result& step);

  // Runs until `is_over`, or until a stop that concerns the whole job has ended or refused the step
  // and srun may return. Returns true in the second case.
  bool returns_for_stop(const std::function<bool()>& is_over);

 private:
  bool has_stopped_task();
  bool has_lost_record() const;
  bool may_return();

  Scene& scene_;
  const AttemptFacts& attempt_;
  const bool has_own_limit_;
  const Result step_;
  stream::StopRequest request_;
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_SRUN_H_
