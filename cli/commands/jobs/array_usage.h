// `xce job --usage`: the memory and the time that the tasks of an array have used. Main thread.
#ifndef XCE_CLI_COMMANDS_JOBS_ARRAY_USAGE_H_
#define XCE_CLI_COMMANDS_JOBS_ARRAY_USAGE_H_

#include "absl/status/statusor.h"
#include "cli/commands.h"

namespace xce::cli {

// Prints the minimum, the median and the maximum over the tasks that have a measurement.
absl::StatusOr<int> show_usage_of_tasks(const Context& context, Session& session,
                                        const std::vector<Resolved>& named);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_JOBS_ARRAY_USAGE_H_
