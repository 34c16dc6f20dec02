// Applies the checks of e2e/sim/planning to a whole cluster. A start must break no limit. No job may keep
// waiting although it could start or preempt, and no reason may stay false.
//
// The scheduler decides on a copy of the state that may be older. Whether a start may pass other
// jobs, and whether victims are needed, is therefore checked only when a single change has followed a
// quiet time.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_PLAN_CHECKS_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_PLAN_CHECKS_H_

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "e2e/sim/fault_sim/scheduler_host.h"
#include "e2e/sim/fault_sim/system/scene.h"
#include "e2e/sim/planning/situation.h"

namespace xce::sim {

class PlanChecks {
 public:
  PlanChecks(Scene* scene, const std::vector<std::unique_ptr<SchedulerHost>>* schedulers)
      : scene_(*scene), schedulers_(*schedulers) {}

  // After the reference state has applied the entry.
  void applied(const Entry& entry, const state::Applied& applied);
  // Call it regularly.
  void check_pending_jobs();

 private:
  std::vector<planning::LineEntry> present_line() const;
  int64_t take_charges(const state::Applied& applied);
  void check_start(JobId id, int64_t charged_s);
  void check_order(const Dispatches& decisions);
  void check_reasons_settle(const Entry& entry, const state::Applied& applied);

  Scene& scene_;
  const std::vector<std::unique_ptr<SchedulerHost>>& schedulers_;
  // Shortly after the latest change, and as that was known at the time of this change.
  std::vector<planning::LineEntry> line_, line_before_change_;
  std::set<JobId> preemptors_;
  std::map<std::pair<std::string, std::string>, int64_t> used_s_;  // by account and resource
  // The times of the latest two entries that changed what may start, the latest first.
  std::array<uint64_t, 2> changes_{};
  // How often each job has got each reason since the latest of those entries.
  std::map<std::pair<JobId, std::string>, int> reason_writes_;
  uint64_t next_check_ = 0;
  std::map<std::string, uint64_t> found_since_;  // what every check since then has found
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_PLAN_CHECKS_H_
