// Faults of the controllers and the schedulers, and the watch on whether a primary serves.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_CLUSTER_FAULTS_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_CLUSTER_FAULTS_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "e2e/sim/fault_sim/faults.h"
#include "e2e/sim/fault_sim/scheduler_host.h"
#include "e2e/sim/fault_sim/system/scene.h"

namespace xce::sim {

class ClusterFaults {
 public:
  ClusterFaults(Scene* scene, std::vector<std::unique_ptr<Machine>>* controllers,
                std::vector<std::unique_ptr<SchedulerHost>>* schedulers);

  // Returns a description, or "" if the fault does not apply.
  std::string cause(EventKind kind, Random& random);
  // Call this often. It records times without a primary, and restarts controllers that have died.
  void watch();

  uint64_t end_time() const { return end_time_; }  // of the last fault
  void end_all() { faults_.end_all(); }

 private:
  std::string short_fault(Random& random);
  std::string outage(Random& random, uint64_t duration, bool of_all);
  std::string delay_disks(Random& random, uint64_t duration, bool hang);
  std::string corrupt_state(Random& random);
  std::string hit_scheduler(EventKind kind, Random& random, uint64_t duration);
  void until(uint64_t duration, std::function<void()> end);

  Scene& scene_;
  std::vector<std::unique_ptr<Machine>>& controllers_;
  std::vector<std::unique_ptr<SchedulerHost>>& schedulers_;
  Faults faults_;
  const Machine* primary_ = nullptr;  // the last one that served
  bool has_corrupted_ = false;
  uint64_t end_time_ = 0;
  uint64_t disrupted_until_ = 0;      // a majority may be unable to work until then
  std::optional<size_t> no_primary_;  // the trouble, while it lasts
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_CLUSTER_FAULTS_H_
