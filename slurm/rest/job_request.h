// Turns the body of a REST submission into the options of sbatch, so that sbatch's rules apply to
// it. No I/O; any thread.
#ifndef XCE_SLURM_REST_JOB_REQUEST_H_
#define XCE_SLURM_REST_JOB_REQUEST_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "slurm/rest/job_fields.h"
#include "submission/slurm/submit.h"

namespace xce::slurm::rest {

// The arguments for submission_of().
struct JobRequest {
  Given given;
  Surroundings around;  // its directory and environment are empty if the request has none
  Program program;
  size_t parts = 1;
  std::vector<json::Note> warnings;
};

// InvalidArgument names the field that is wrong or that XCE cannot honor.
absl::StatusOr<JobRequest> read_job_request(const JsonRequest& body, const Submitter& submitter,
                                            int64_t now_ms);

// The OpenAPI schema of the body. Adds the schemas that it refers to to `named`.
JsonRequest job_request_schema(JsonRequest* named);

}  // namespace xce::slurm::rest

#endif  // XCE_SLURM_REST_JOB_REQUEST_H_
