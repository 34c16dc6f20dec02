// The programs of simulated jobs. They work, fail, hang, start steps, store checkpoints, handle
// signals and send requests through libxce, and record in the History what really ran.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_PROGRAMS_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_PROGRAMS_H_

#include <memory>

#include "e2e/sim/fault_sim/system/execution_checks.h"
#include "e2e/sim/fault_sim/system/scene.h"

namespace xce::sim {

class Programs final : public Workload {
 public:
  explicit Programs(Scene* scene) : scene_(*scene), checks_(scene) {}

  std::unique_ptr<Program> execute(const Job& job, ComputeHost* host, Exit exit) override;
  uint64_t prolog(const Job& job, ComputeHost* host) override;
  uint64_t epilog(JobId job, uint32_t attempt, ComputeHost* host) override;
  bool site_program_ended(JobId job, uint32_t attempt, ComputeHost* host, bool is_epilog) override;

 private:
  Scene& scene_;
  ExecutionChecks checks_;
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_PROGRAMS_H_
