// Which hosts jobs and reservations get. PURE.
#ifndef XCE_E2E_SIM_PLANNING_HOST_CHECKS_H_
#define XCE_E2E_SIM_PLANNING_HOST_CHECKS_H_

#include "e2e/sim/planning/rivals.h"

namespace xce::planning {

// A job gets no more expensive host than it needs, and then no heavier one. It leaves a reservation
// to the jobs that wait for it, if it can. Call it before the start.
void check_choice_of_hosts(const Situation& now, const Tenant& started, const Claimants& claimants,
                           Findings* findings);

// A job gets all of its total of GPUs, and whole hosts in a queue that gives them.
void check_allocation(const Situation& now, const Tenant& started, Findings* findings);

// A reservation with a number of hosts has that many, and none that it could replace.
void check_counted_reservations(const Situation& now, Findings* findings);

}  // namespace xce::planning

#endif  // XCE_E2E_SIM_PLANNING_HOST_CHECKS_H_
