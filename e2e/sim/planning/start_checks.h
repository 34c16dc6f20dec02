// Which jobs start, and in which order. PURE.
#ifndef XCE_E2E_SIM_PLANNING_START_CHECKS_H_
#define XCE_E2E_SIM_PLANNING_START_CHECKS_H_

#include "e2e/sim/planning/situation.h"

namespace xce::planning {

// Whether the rules let the job start in its place in the line, however the scheduler picks hosts.
bool must_start(const Situation& now, const Waiter& job);
// Once the rounds have settled, no job waits that the rules let start. While victims are stopping,
// PreemptionChecks checks that.
void check_nothing_can_start(const Situation& now, Findings* findings);
// The same at the end of a run, when the cluster has been idle for a long time.
void check_none_is_left(const Situation& now, Findings* findings);
// sprio lists every eligible job.
void check_line(const Situation& now, Findings* findings);
// A start breaks no limit. `charged_s` is usage in `now` that was charged only with the start.
void check_limits(const Situation& now, const Tenant& started, Findings* findings,
                  int64_t charged_s = 0);
// A start leaves an overdue job its part of a limit. Call it as check_passing().
void check_kept_limits(const Situation& now, const Tenant& started, Findings* findings);
// A start passes the first job only as the backfill mode allows. Call it before the start.
void check_passing(const Situation& now, const Tenant& started, Findings* findings);

}  // namespace xce::planning

#endif  // XCE_E2E_SIM_PLANNING_START_CHECKS_H_
