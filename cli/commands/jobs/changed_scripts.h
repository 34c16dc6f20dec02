// Scripts that were edited after their jobs were submitted. Main thread.
#ifndef XCE_CLI_COMMANDS_JOBS_CHANGED_SCRIPTS_H_
#define XCE_CLI_COMMANDS_JOBS_CHANGED_SCRIPTS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "frontend/session/session.h"

namespace xce::cli {

// Warns once for each file that differs from the copy that these requeued jobs will run.
void warn_of_changed_scripts(Session& session, const std::vector<JobId>& jobs);

// Reads and checks it as `xce submit` does.
absl::StatusOr<std::string> read_new_script(const std::string& path);

// A job keeps its options when it gets a new script, so this warns if their option lines differ.
void warn_of_changed_options(Session& session, JobId job, const std::string& script);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_JOBS_CHANGED_SCRIPTS_H_
