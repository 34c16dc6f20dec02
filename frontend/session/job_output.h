// Reads the output of jobs for a command. I/O; main thread.
#ifndef XCE_FRONTEND_SESSION_JOB_OUTPUT_H_
#define XCE_FRONTEND_SESSION_JOB_OUTPUT_H_

#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "frontend/session/session.h"
#include "libxce/files/output_streams.h"

namespace xce::cli {

// The calls that file streams need. Their errors begin with `what`. With `follows`, they wait for a
// primary as Session::follow() does.
files::CallCluster calls_of(Session& session, const std::string& what, bool follows = false);

class JobOutput {
 public:
  explicit JobOutput(Session* session) : session_(session) {}

  // ResourceExhausted: the worker of the job's host is away.
  absl::StatusOr<OutputChunk> read(const Job& job, const OutputRequest& request, bool follows);

 private:
  Session* const session_;
  files::OutputStreams streams_;
  std::set<std::string> replaced_hosts_;  // that the user has been told of
};

}  // namespace xce::cli

#endif  // XCE_FRONTEND_SESSION_JOB_OUTPUT_H_
