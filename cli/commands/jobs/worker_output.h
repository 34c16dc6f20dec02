// Reads a job's output through the worker of its host. Main thread.
#ifndef XCE_CLI_COMMANDS_JOBS_WORKER_OUTPUT_H_
#define XCE_CLI_COMMANDS_JOBS_WORKER_OUTPUT_H_

#include <cstdint>

#include "cli/commands/jobs/attempt_output.h"
#include "cli/commands/jobs/output_tail.h"
#include "frontend/session/job_output.h"
#include "model/types/job.h"

namespace xce::cli {

inline constexpr uint32_t kLogChunkBytes = 64 * 1024;

// Whether an attempt of the job has started whose output can be requested.
bool has_output(const Job& job);

// Reads a range of a job's output as if that were all of it. It refers to `output` and `job`.
ReadOutput worker_output(JobOutput& output, const Job& job, Stream stream, OutputRange range);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_JOBS_WORKER_OUTPUT_H_
