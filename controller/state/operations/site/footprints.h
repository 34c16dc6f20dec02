// The footprints of jobs on the cluster's hosts (libxce/accounting/footprint.h). PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_SITE_FOOTPRINTS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_SITE_FOOTPRINTS_H_

#include <vector>

#include "libxce/model/job.h"

namespace xce::state {

struct Tables;

// What a job with these allocations pays for.
std::vector<Alloc> billed_allocs(const Tables& tables, const JobSpec& spec,
                                 const std::vector<Alloc>& allocs);
// The part of that on one host.
Alloc billed_share(const Tables& tables, const JobSpec& spec, const Alloc& alloc);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_SITE_FOOTPRINTS_H_
