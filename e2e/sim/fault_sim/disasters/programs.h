// The programs of jobs, and the checks of how they start and end.
#ifndef XCE_E2E_SIM_FAULT_SIM_DISASTERS_PROGRAMS_H_
#define XCE_E2E_SIM_FAULT_SIM_DISASTERS_PROGRAMS_H_

#include <cstdint>
#include <memory>
#include <string>

#include "e2e/sim/fault_sim/disasters/scene.h"

namespace xce::sim::disasters {

// What a job's script does. It follows from the script's argument.
struct Behaviour {
  uint64_t work = 0;
  size_t failures = 0;  // its first executions exit with 1
  bool starts_step = false, ignores_sigterm = false;

  static Behaviour of(const JobSpec& spec);
  std::string describe() const;
};

class Programs final : public Workload {
 public:
  explicit Programs(Scene* scene) : scene_(*scene) {}

  std::unique_ptr<Program> execute(const Job& job, ComputeHost* host, Exit exit) override;
  uint64_t prolog(const Job& /*job*/, ComputeHost* /*host*/) override { return 100 * kMs; }
  uint64_t epilog(JobId job, uint32_t attempt, ComputeHost* host) override;

 private:
  Scene& scene_;
};

}  // namespace xce::sim::disasters

#endif  // XCE_E2E_SIM_FAULT_SIM_DISASTERS_PROGRAMS_H_
