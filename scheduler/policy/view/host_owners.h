// Against whom a pool's host counts while no job uses it. PURE.
#ifndef XCE_SCHEDULER_POLICY_VIEW_HOST_OWNERS_H_
#define XCE_SCHEDULER_POLICY_VIEW_HOST_OWNERS_H_

#include <map>
#include <string>
#include <vector>

#include "libxce/model/job.h"
#include "scheduler/policy/shares/accounts.h"

namespace xce::sched {

// The job for which the host was started, or that has run there last.
struct HostOwner {
  JobId job = 0;
  std::vector<Holder> holders;  // of that job's limits
};

// By host. One that was started as a spare has no owner.
using HostOwners = std::map<std::string, HostOwner>;

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_VIEW_HOST_OWNERS_H_
