// Expedited jobs that lost a host, or hung, start before all other jobs. PURE.
//
// Such a job gets the healthy hosts of its last attempt, and any free hosts as replacements. If
// these are too few, it keeps them for up to kKeepHostsMs, so that no other job starts there.
// Limits, reservations and rack rules apply as usual. On a cluster with racks, a replacement comes
// from the rack of the lost host if possible, and takes its rank.
#ifndef XCE_SCHEDULER_POLICY_PASS_EXPEDITE_H_
#define XCE_SCHEDULER_POLICY_PASS_EXPEDITE_H_

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "model/types/command.h"
#include "scheduler/policy/pass/pass_state.h"
#include "scheduler/policy/placement/selector.h"
#include "scheduler/policy/view/view.h"

namespace xce::sched {

inline constexpr int64_t kKeepHostsMs = 600'000;  // from the end of the last attempt

// The expedited jobs that are ready, in the order of their IDs.
std::vector<JobId> ready_expedited(const View& view);

// Whether such a job still waits, is within its limits, and may keep its hosts.
bool still_keeps_hosts(const View& view, JobId id);

// Starts such a job, or claims its hosts for it. Call it before any other job has had its turn.
void restart_expedited(PassState* state, JobId id);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_PASS_EXPEDITE_H_
