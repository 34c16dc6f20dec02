// What other waiting jobs may keep from a job. All else is owed to it. PURE.
#ifndef XCE_E2E_SIM_PLANNING_RIVALS_H_
#define XCE_E2E_SIM_PLANNING_RIVALS_H_

#include <optional>
#include <set>

#include "e2e/sim/planning/situation.h"

namespace xce::planning {

// The jobs for which others have been preempted. They do not wait for their turn.
using Claimants = std::set<JobId>;
bool is_claimant(const Claimants& claimants, const Job& job);

struct OwedRoom {
  World world;  // it avoids the hosts that earlier jobs and claimants could use
  const Association* claim = nullptr;  // the account whose guarantee surely covers the job
  bool is_first = true;                // no such job exists
};

// Empty, with the exemption counted, if other jobs may keep all hosts from the job, or its limits
// or licenses.
std::optional<OwedRoom> room_owed_to(const Situation& now, const Waiter& job,
                                     const Claimants& claimants);

}  // namespace xce::planning

#endif  // XCE_E2E_SIM_PLANNING_RIVALS_H_
