// Which hosts the waiting jobs need, found by placing them on hosts that do not exist yet. PURE.
// docs/internals/pools.md describes the stages.
#ifndef XCE_SCHEDULER_POOLS_DEMAND_H_
#define XCE_SCHEDULER_POOLS_DEMAND_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "scheduler/policy/round/round.h"
#include "scheduler/pools/plan_options.h"

namespace xce::sched {

// What a pool could start now.
struct PoolRoom {
  Pool pool;                       // with its defaults
  size_t hosts = 0;                // how many; 0 while it is backing off, or has no money
  std::vector<std::string> names;  // the unused ones, in order
  size_t sound_names = 0;          // the others come last, because their last start failed
};
// The cheapest pool comes first.
std::vector<PoolRoom> rooms_of_pools(const View& view, int64_t now_ms);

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
  Bookings bookings;                    // of multi-host jobs that need new hosts and existing ones
  bool complete = true;                 // false: not all jobs were considered
};

// Leaves the view as it was, apart from its time.
HostDemand find_demand(View* view, int64_t now_ms, const PlanOptions& options);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POOLS_DEMAND_H_
