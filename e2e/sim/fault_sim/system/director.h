// Carries out a plan: starts each burst at its time, chooses its job, and has users send its requests.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_DIRECTOR_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_DIRECTOR_H_

#include <list>
#include <memory>
#include <utility>
#include <vector>

#include "e2e/sim/fault_sim/system/cloud.h"
#include "e2e/sim/fault_sim/system/cluster_faults.h"
#include "e2e/sim/fault_sim/system/host_faults.h"
#include "e2e/sim/fault_sim/system/scene.h"

namespace xce::sim {

class Director {
 public:
  // Users' commands run in `login`. Only a run with pools has a `cloud`.
  Director(Scene* scene, Process* login, HostFaults* host_faults, ClusterFaults* cluster_faults,
           Cloud* cloud)
      : scene_(*scene),
        login_(*login),
        host_faults_(*host_faults),
        cluster_faults_(*cluster_faults),
        cloud_(cloud) {}

  // The plan must outlive the director.
  void schedule(const Plan& plan, const RunOptions& options);
  // Starts the oldest burst that waits for this moment.
  void reached(Moment moment, JobId job);
  // Drops the bursts that still wait. Those that have started are over by the returned time.
  uint64_t stop();

 private:
  void start(const Burst& burst, JobId job);
  JobId choose_job(uint64_t seed, EventKind kind) const;
  void perform(const PlannedEvent& event, JobId job);
  void send(const PlannedEvent& event, JobId job, size_t line);
  void narrate(size_t line, const std::string& what);

  Scene& scene_;
  Process& login_;
  HostFaults& host_faults_;
  ClusterFaults& cluster_faults_;
  Cloud* const cloud_;
  const RunOptions* options_ = nullptr;
  std::list<const Burst*> waiting_;
  uint64_t last_event_ = 0;
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_DIRECTOR_H_
