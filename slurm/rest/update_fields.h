// Turns the body of a REST update into the settings of `scontrol update`, so that its rules apply.
// A null field is not set. Any other field that XCE cannot change is refused, even an unknown one,
// because it may have been meant to narrow the change. No I/O; any thread.
#ifndef XCE_SLURM_REST_UPDATE_FIELDS_H_
#define XCE_SLURM_REST_UPDATE_FIELDS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "model/json/json.h"
#include "slurm/commands/host_update.h"
#include "slurm/submit/job_update.h"

namespace xce::slurm::rest {

struct JobUpdateRequest {
  JobUpdate update;
  bool holds = false, releases = false;  // after the update
  std::vector<std::string> warnings = {};
};
// `id` is the job in the path. It refuses values that would differ in a repetition.
absl::StatusOr<JobUpdateRequest> read_job_update(const JsonRequest& body, const std::string& id,
                                                 int64_t now_ms);

struct NodeUpdateRequest {
  HostUpdate update;
  std::vector<std::string> warnings = {};
};
// `name` is the host in the path.
absl::StatusOr<NodeUpdateRequest> read_node_update(const JsonRequest& body,
                                                   const std::string& name);

// The OpenAPI schemas of the bodies. They add the schemas that they refer to to `named`.
JsonRequest job_update_schema(JsonRequest* named);
JsonRequest node_update_schema(JsonRequest* named);

}  // namespace xce::slurm::rest

#endif  // XCE_SLURM_REST_UPDATE_FIELDS_H_
