// What each route does. A handler without Call::argument lists all items. I/O; any thread.
#ifndef XCE_SLURM_REST_HANDLERS_H_
#define XCE_SLURM_REST_HANDLERS_H_

#include "absl/status/statusor.h"
#include "slurm/rest/call.h"

namespace xce::slurm::rest {

// cluster_handlers.cc
absl::StatusOr<json::Content> get_ping(Call& call);
absl::StatusOr<json::Content> get_accounting_ping(Call& call);
absl::StatusOr<json::Content> get_shares(Call& call);
absl::StatusOr<json::Content> get_diag(Call& call);
absl::StatusOr<json::Content> get_licenses(Call& call);
absl::StatusOr<json::Content> get_nodes(Call& call);
absl::StatusOr<json::Content> get_partitions(Call& call);
absl::StatusOr<json::Content> get_reservations(Call& call);
absl::StatusOr<json::Content> get_accounts(Call& call);
absl::StatusOr<json::Content> get_associations(Call& call);
absl::StatusOr<json::Content> get_qos(Call& call);
absl::StatusOr<json::Content> get_users(Call& call);
absl::StatusOr<json::Content> get_clusters(Call& call);
absl::StatusOr<json::Content> get_resources(Call& call);

// job_handlers.cc. Each call returns one page, and advances Call::cursor.
absl::StatusOr<json::Content> get_jobs(Call& call);
absl::StatusOr<json::Content> get_job_states(Call& call);
absl::StatusOr<json::Content> get_accounted_jobs(Call& call);

// The writes, which are safe to repeat with the same Request::key.
// submit_handler.cc
absl::StatusOr<json::Content> submit_job(Call& call);
// cancel_handler.cc
absl::StatusOr<json::Content> cancel_job(Call& call);
absl::StatusOr<json::Content> cancel_jobs(Call& call);
// update_handlers.cc
absl::StatusOr<json::Content> update_job(Call& call);
absl::StatusOr<json::Content> update_node(Call& call);

}  // namespace xce::slurm::rest

#endif  // XCE_SLURM_REST_HANDLERS_H_
