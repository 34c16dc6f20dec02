// Records for the host names of pools that no host has at the moment. The controllers do not list
// them, but jobs, queues and reservations may name them. Only read_possible_hosts() does I/O.
#ifndef XCE_FRONTEND_SESSION_UNSTARTED_HOSTS_H_
#define XCE_FRONTEND_SESSION_UNSTARTED_HOSTS_H_

#include <vector>

#include "absl/status/statusor.h"
#include "frontend/session/session.h"
#include "model/types/host.h"
#include "model/types/policy.h"

namespace xce::cli {

// Adds a host with the pool's shape for each unused name, and sorts all by name, as the controllers
// do. Such a host is stopping, and has no key: see is_unstarted() in frontend/text/labels.h.
std::vector<Host> with_unstarted_hosts(std::vector<Host> hosts,
                                       const std::vector<Policy>& policies);

// The cluster's hosts with the unstarted ones.
absl::StatusOr<std::vector<Host>> read_possible_hosts(Session& session);

}  // namespace xce::cli

#endif  // XCE_FRONTEND_SESSION_UNSTARTED_HOSTS_H_
