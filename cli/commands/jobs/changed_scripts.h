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

struct NewScript {
  std::string path;  // absolute
  std::string text;
};
// Reads and checks it as `xce submit` does.
absl::StatusOr<NewScript> read_new_script(const std::string& path);

// Makes `spec`, a copy of the job with the ID `job`, run the script. The job keeps its options, so
// this warns if the script's option lines have changed.
absl::Status replace_script(const NewScript& script, const std::string& job, JobSpec* spec);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_JOBS_CHANGED_SCRIPTS_H_
