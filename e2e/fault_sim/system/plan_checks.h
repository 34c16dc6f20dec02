// Applies the checks of e2e/planning to a whole cluster. A start must break no limit. No job may keep
// waiting although it could start or preempt, and no reason may stay false.
//
// The scheduler's order is not known here, so a finding must hold in every order.
#ifndef XCE_E2E_FAULT_SIM_SYSTEM_PLAN_CHECKS_H_
#define XCE_E2E_FAULT_SIM_SYSTEM_PLAN_CHECKS_H_

#include <cstdint>
#include <map>
#include <string>

#include "e2e/fault_sim/system/scene.h"

namespace xce::sim {

class PlanChecks {
 public:
  explicit PlanChecks(Scene* scene) : scene_(*scene) {}

  // After the reference state has applied the entry.
  void applied(const Entry& entry, const state::Applied& applied);
  // Call it regularly.
  void check_pending_jobs();

 private:
  void check_start(JobId id);

  Scene& scene_;
  uint64_t next_check_ = 0;
  std::map<std::string, uint64_t> found_since_;  // what every check since then has found
};

}  // namespace xce::sim

#endif  // XCE_E2E_FAULT_SIM_SYSTEM_PLAN_CHECKS_H_
