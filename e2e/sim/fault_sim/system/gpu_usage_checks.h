// The load on the hosts' GPUs, and the rules `gpu-usage`, `idle-gpus` and `imex`.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_GPU_USAGE_CHECKS_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_GPU_USAGE_CHECKS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "e2e/sim/fault_sim/system/scene.h"

namespace xce::sim {

// The settings of the queues that have them.
inline constexpr uint32_t kIdleGpuWarnS = 4, kIdleGpuEndS = 6;

class GpuUsageChecks {
 public:
  explicit GpuUsageChecks(Scene* scene) : scene_(*scene) {}

  // Lets the host measure its GPUs. In some runs, it also joins an NVLink domain with few channels.
  void equip(ComputeHost::Options* host);
  // After the reference state has applied the entry, and before LogObserver sees it.
  void applied(const state::Applied& applied);

 private:
  bool has_domain() const { return scene_.setup.hosts % 2 == 0; }
  std::vector<int> percents_on(const std::string& host) const;
  void check_usage(const Job& job, const AttemptFacts& attempt);
  void check_idleness(const Job& job, AttemptFacts& attempt);
  void check_channel(const Job& job);
  void check_step_channel(const Job& step);

  Scene& scene_;
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_GPU_USAGE_CHECKS_H_
