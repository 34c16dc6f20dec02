// Decides which hosts the pools start, drain and stop. PURE; the time is passed in.
#ifndef XCE_SCHEDULER_POOLS_PLANNER_H_
#define XCE_SCHEDULER_POOLS_PLANNER_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "model/types/pool.h"
#include "scheduler/policy/pass/pass.h"
#include "scheduler/pools/demand.h"
#include "scheduler/pools/plan_options.h"

namespace xce::sched {

// Changes with the actions kStart, which still lack their keys, kDrain, kStop, kStopFailed, kRelease
// and kExhaust. Also stores in the view how many hosts are starting for each job.
std::vector<InstanceChange> plan_pools(View* view, int64_t now_ms, const PlanOptions& options);
// The same for a demand that was found on a recent copy of the view. This part is cheap.
std::vector<InstanceChange> plan_for_demand(View* view, int64_t now_ms, const PlanOptions& options,
                                            HostDemand demand);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POOLS_PLANNER_H_
