// A scenario that random faults are too unlikely to produce: a standby finishes loading a snapshot
// after it has voted for the sender again, but before that sender's first heartbeat arrives.
#ifndef XCE_E2E_SIM_FAULT_SIM_STALE_SNAPSHOT_H_
#define XCE_E2E_SIM_FAULT_SIM_STALE_SNAPSHOT_H_

#include "e2e/sim/fault_sim/machine.h"
#include "e2e/sim/fault_sim/user.h"

namespace xce::sim {

// The three members of a healthy cluster.
struct StaleSnapshotRoles {
  Machine* primary;
  Machine* receiver;
  Machine* bystander;
};

// Runs the scenario, or as much of it as the cluster allows, and then ends its faults. `writer`
// must be stopped, and is stopped again afterwards. AckChecker counts the runs that get through.
void run_stale_snapshot(const StaleSnapshotRoles& roles, User* writer);

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_STALE_SNAPSHOT_H_
