// Reads the hosts that jobs, queues and reservations may name. I/O.
#ifndef XCE_FRONTEND_SESSION_UNSTARTED_HOSTS_H_
#define XCE_FRONTEND_SESSION_UNSTARTED_HOSTS_H_

#include <vector>

#include "absl/status/statusor.h"
#include "frontend/session/session.h"
#include "model/types/host.h"

namespace xce::cli {

// The cluster's hosts with the unstarted ones (model/review/pool_hosts.h).
absl::StatusOr<std::vector<Host>> read_possible_hosts(Session& session);

}  // namespace xce::cli

#endif  // XCE_FRONTEND_SESSION_UNSTARTED_HOSTS_H_
