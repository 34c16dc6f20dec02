// Decides which hosts the pools start, drain and stop. PURE; the time is passed in.
#ifndef XCE_SCHEDULER_POOLS_PLANNER_H_
#define XCE_SCHEDULER_POOLS_PLANNER_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "model/types/pool.h"
#include "scheduler/policy/round/round.h"

namespace xce::sched {

struct PlanOptions {
  RoundLimits round;
  size_t max_jobs = 20'000;  // that one plan places
  // Since when this scheduler has been able to reach the cluster. A host is not blamed for being
  // silent before then.
  int64_t connected_ms = 0;
};

// Changes with the actions kStart, which still lack their keys, kDrain, kStop, kStopFailed, kRelease
// and kExhaust. Also stores in the view how many hosts are starting for each job.
std::vector<InstanceChange> plan_pools(View* view, int64_t now_ms, const PlanOptions& options);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POOLS_PLANNER_H_
