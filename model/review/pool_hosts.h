// Records for the host names of pools that no host has at the moment. The controllers do not list
// them, but jobs, queues and reservations may name them. PURE.
#ifndef XCE_MODEL_REVIEW_POOL_HOSTS_H_
#define XCE_MODEL_REVIEW_POOL_HOSTS_H_

#include <vector>

#include "model/types/host.h"
#include "model/types/policy.h"

namespace xce::cli {

// Adds a host with the pool's shape for each unused name, and sorts all by name, as the controllers
// do. Such a host is stopping, and has no key: see is_unstarted() in frontend/text/labels.h.
std::vector<Host> with_unstarted_hosts(std::vector<Host> hosts,
                                       const std::vector<Policy>& policies);

}  // namespace xce::cli

#endif  // XCE_MODEL_REVIEW_POOL_HOSTS_H_
