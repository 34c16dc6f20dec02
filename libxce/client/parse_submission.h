// The JSON form of the submission parser, which the REST API, the dashboard and Python share with
// the commands. It reads no files and no environment variables. docs/reference/c-api.md describes
// the request and the answer.
#ifndef XCE_LIBXCE_CLIENT_PARSE_SUBMISSION_H_
#define XCE_LIBXCE_CLIENT_PARSE_SUBMISSION_H_

#include "model/json/json.h"

namespace xce::client {

// The operation parse_submission. Throws BadRequest.
Json parse_submission(const JsonRequest& request, const std::string& cluster_name = "");

// The request of the operation jobsub: read_submission(), with a sample sheet. Throws BadRequest.
JobSpec read_job_to_submit(JsonRequest request);

}  // namespace xce::client

#endif  // XCE_LIBXCE_CLIENT_PARSE_SUBMISSION_H_
