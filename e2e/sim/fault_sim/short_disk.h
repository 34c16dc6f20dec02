// A controller, often a standby, runs short of disk space, and the primary fails at about the same
// time. Only the heaviest user must then be refused, and only until there is space again.
#ifndef XCE_E2E_SIM_FAULT_SIM_SHORT_DISK_H_
#define XCE_E2E_SIM_FAULT_SIM_SHORT_DISK_H_

#include <vector>

#include "e2e/sim/fault_sim/machine.h"
#include "e2e/sim/fault_sim/user.h"

namespace xce::sim {

// Runs the scenario on the members of a healthy cluster, and reports a failure to their World.
// `light_user` must be stopped.
void check_short_disk(const std::vector<Machine*>& members, Clients* clients, User* light_user);

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SHORT_DISK_H_
