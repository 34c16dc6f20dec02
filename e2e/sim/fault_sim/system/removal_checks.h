// The rule `removed-host`: a worker that outlives the removal of its host does not return to service.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_REMOVAL_CHECKS_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_REMOVAL_CHECKS_H_

#include <cstdint>
#include <map>
#include <string>

#include "e2e/sim/fault_sim/system/scene.h"

namespace xce::sim {

class RemovalChecks {
 public:
  explicit RemovalChecks(Scene* scene) : scene_(*scene) {}

  void applied(const Entry& entry, const state::Applied& applied);

 private:
  Scene& scene_;
  // Workers' instances by host name: of the reachable or drained hosts, and of the removed ones.
  std::map<std::string, uint64_t> present_, removed_;
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_REMOVAL_CHECKS_H_
