// Finds the output of one attempt in the file that all attempts of a job append to. PURE.
#ifndef XCE_CLI_COMMANDS_JOBS_ATTEMPT_OUTPUT_H_
#define XCE_CLI_COMMANDS_JOBS_ATTEMPT_OUTPUT_H_

#include <cstdint>

#include "absl/status/statusor.h"
#include "model/types/job.h"

namespace xce::cli {

struct OutputRange {
  uint64_t begin = 0;
  uint64_t end = UINT64_MAX;
};

// NotFound if the job has no such attempt. FailedPrecondition if its output cannot be found.
absl::StatusOr<OutputRange> output_of_attempt(const Job& job, uint32_t number, Stream stream);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_JOBS_ATTEMPT_OUTPUT_H_
