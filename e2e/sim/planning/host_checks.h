// Which hosts jobs and reservations get. PURE.
#ifndef XCE_E2E_SIM_PLANNING_HOST_CHECKS_H_
#define XCE_E2E_SIM_PLANNING_HOST_CHECKS_H_

#include "e2e/sim/planning/situation.h"

namespace xce::planning {

// The first job in line gets no heavier host than it needs. Call it before the start.
void check_weights_of_hosts(const Situation& now, const Tenant& started, Findings* findings);

// A job gets all of its total of GPUs, and whole hosts in a queue that gives them.
void check_allocation(const Situation& now, const Tenant& started, Findings* findings);

// A reservation with a number of hosts has that many, and none that it could replace.
void check_counted_reservations(const Situation& now, Findings* findings);

}  // namespace xce::planning

#endif  // XCE_E2E_SIM_PLANNING_HOST_CHECKS_H_
