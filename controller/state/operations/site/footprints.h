// The footprints of jobs on the cluster's hosts (model/accounting/footprint.h). PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_SITE_FOOTPRINTS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_SITE_FOOTPRINTS_H_

#include <vector>

#include "model/types/job.h"

namespace xce::state {

struct Tables;

// What the job pays for with these of its allocations. That excludes the hosts that it has lost,
// even if they are in its exclusive racks.
std::vector<Alloc> billed_allocs(const Tables& tables, const Job& job,
                                 const std::vector<Alloc>& allocs);
// The part of that on one host.
Alloc billed_share(const Tables& tables, const JobSpec& spec, const Alloc& alloc);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_SITE_FOOTPRINTS_H_
