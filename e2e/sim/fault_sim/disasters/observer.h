// Follows the jobs in the log of each cluster, and checks every new job and every placement.
#ifndef XCE_E2E_SIM_FAULT_SIM_DISASTERS_OBSERVER_H_
#define XCE_E2E_SIM_FAULT_SIM_DISASTERS_OBSERVER_H_

#include "e2e/sim/fault_sim/disasters/scene.h"

namespace xce::sim::disasters {

// For each event of a job or step, after the cluster's reference state has applied the entry.
void observe_job(Scene& scene, Cluster& cluster, const Entry& entry, const Job& job);

// A backup with this state, which was complete at the time `taken`, has been restored.
void observe_restore(Scene& scene, const state::State& saved, uint64_t taken);

// The host's worker has stopped, and will start with another data directory.
void observe_new_directory(Scene& scene, const ComputeHost& host);
// The controllers may give up the attempts on this host.
void observe_lost_host(Scene& scene, const ComputeHost& host);

}  // namespace xce::sim::disasters

#endif  // XCE_E2E_SIM_FAULT_SIM_DISASTERS_OBSERVER_H_
