// Which hosts the waiting jobs need, found by placing them on hosts that do not exist yet. PURE.
// demand.cc describes the stages.
#ifndef XCE_SCHEDULER_POOLS_DEMAND_H_
#define XCE_SCHEDULER_POOLS_DEMAND_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "scheduler/policy/claims/pool_supply.h"
#include "scheduler/policy/pass/pass.h"
#include "scheduler/pools/plan_options.h"

namespace xce::sched {

// The job for which the instance was started, until it has had a job. Otherwise 0.
inline JobId awaited_job(const Instance& instance) {
  return instance.unused() ? instance.owner_job : instance.for_job;
}

struct NewHost {
  std::string pool, name;
  JobId for_job = 0;  // a multi-host job
  JobId owner = 0;    // the first job that is to run there
  Alloc share;        // of that job
  std::string queue;  // in which it is to start
  ClassKey key;       // there
};

struct HostDemand {
  std::vector<NewHost> new_hosts;
  std::set<std::string> claimed;        // hosts that waiting jobs are to use, new ones included
  std::map<JobId, uint32_t> starting;   // by record: the hosts that must join before it starts
  std::set<JobId> hopeful;              // unplaced jobs that can still get all their hosts
  std::set<JobId> thwarted;             // jobs that could start if their new hosts were as planned
  std::map<std::string, JobId> excess;  // unused hosts beyond the limits of their owners
  bool complete = true;                 // false: not all jobs were considered
};

// Leaves the view as it was, apart from its time.
HostDemand find_demand(View* view, int64_t now_ms, const PlanOptions& options);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POOLS_DEMAND_H_
