// The lines of `xce job` about the use of a job's GPUs.
#ifndef XCE_CLI_COMMANDS_JOBS_JOB_GPU_USAGE_H_
#define XCE_CLI_COMMANDS_JOBS_JOB_GPU_USAGE_H_

#include "model/text/table.h"
#include "model/types/job.h"

namespace xce::cli {

// Adds the utilization on average and over time, the warning about idle GPUs, and the IMEX channel.
void add_gpu_usage(const Job& job, Sheet* sheet);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_JOBS_JOB_GPU_USAGE_H_
