// The output files of an array's tasks, before it is submitted.
#ifndef XCE_SUBMISSION_NATIVE_ARRAY_OUTPUT_H_
#define XCE_SUBMISSION_NATIVE_ARRAY_OUTPUT_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "model/types/job.h"

namespace xce::cli {

// The pattern of an output file with the cells of one row filled in.
std::string output_of_row(const std::string& pattern, const std::vector<std::string>& columns,
                          const std::vector<std::string>& row);

// InvalidArgument if tasks would overwrite each other's output, or if a %{COLUMN} would not be
// replaced.
absl::Status check_array_output(const JobSpec& spec);

}  // namespace xce::cli

#endif  // XCE_SUBMISSION_NATIVE_ARRAY_OUTPUT_H_
