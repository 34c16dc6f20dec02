// The output files of an array's tasks, before it is submitted.
#ifndef XCE_SUBMISSION_NATIVE_ARRAY_OUTPUT_H_
#define XCE_SUBMISSION_NATIVE_ARRAY_OUTPUT_H_

#include <string>
#include <vector>

#include "model/types/job.h"

namespace xce::cli {

// The pattern of an output file with the cells of one row filled in.
std::string output_of_row(const std::string& pattern, const std::vector<std::string>& columns,
                          const std::vector<std::string>& row);

// Warns if tasks would overwrite each other's output, or if a name has a column but no sheet.
void warn_of_shared_output(const JobSpec& spec, std::vector<std::string>* warnings);

}  // namespace xce::cli

#endif  // XCE_SUBMISSION_NATIVE_ARRAY_OUTPUT_H_
