// Finds running jobs whose shepherds are too old for this worker. A job's spec shows whether it is
// from before release 0.6. Those of 0.6 and 0.7 have the same fields, and get the same orders.
// Thread safe. It only reads.
#ifndef XCE_WORKER_AGENT_UNSUPPORTED_SHEPHERDS_H_
#define XCE_WORKER_AGENT_UNSUPPORTED_SHEPHERDS_H_

#include <string>

#include "absl/status/status.h"

namespace xce::worker {

// FailedPrecondition names the jobs and the remedy. Call it before anything converts the data, so
// that the earlier worker can still use the directory.
absl::Status refuse_unsupported_shepherds(const std::string& data_dir);

}  // namespace xce::worker

#endif  // XCE_WORKER_AGENT_UNSUPPORTED_SHEPHERDS_H_
