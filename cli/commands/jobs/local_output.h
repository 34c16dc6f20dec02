// A finished job's output from this machine's file system, for when its host no longer exists.
#ifndef XCE_CLI_COMMANDS_JOBS_LOCAL_OUTPUT_H_
#define XCE_CLI_COMMANDS_JOBS_LOCAL_OUTPUT_H_

#include "absl/status/statusor.h"
#include "cli/commands/jobs/attempt_output.h"
#include "cli/commands/jobs/output_tail.h"
#include "model/types/job.h"

namespace xce::cli {

// Reads a range of the file as if that were all of it. NotFound: this machine has no file of the
// job's owner at that path.
absl::StatusOr<ReadOutput> local_output(const Job& job, Stream stream, OutputRange range);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_JOBS_LOCAL_OUTPUT_H_
