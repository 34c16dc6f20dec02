// Checks the plan of conservative backfill. PURE.
#ifndef XCE_E2E_SIM_PLANNING_CONSERVATIVE_CHECKS_H_
#define XCE_E2E_SIM_PLANNING_CONSERVATIVE_CHECKS_H_

#include "e2e/sim/planning/places.h"
#include "e2e/sim/planning/situation.h"

namespace xce::planning {

// Each of the first 100 jobs ahead of `started` has the earliest place that those ahead of it leave,
// and keeps that place. `now` and `places` are from just before the start.
void check_conservative_plan(const Situation& now, const Places& places, const Tenant& started,
                             Findings* findings);

}  // namespace xce::planning

#endif  // XCE_E2E_SIM_PLANNING_CONSERVATIVE_CHECKS_H_
