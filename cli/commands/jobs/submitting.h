// What `xce submit`, `run`, `alloc` and `modify` do alike with a job to be. Main thread.
#ifndef XCE_CLI_COMMANDS_JOBS_SUBMITTING_H_
#define XCE_CLI_COMMANDS_JOBS_SUBMITTING_H_

#include <CLI/CLI.hpp>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/commands.h"
#include "cli/commands/files/uploading.h"
#include "cli/commands/jobs/submit_options.h"

namespace xce::cli {

struct SubmitCommand {
  SubmitOptions options;
  UploadOptions upload;
  bool wait = false;
  bool quiet = false;
  bool dry_run = false;
  std::optional<JobRef> job;       // to run inside
  std::vector<std::string> hosts;  // of that job
  bool all_hosts = false;
  bool label = false, pty = false;  // of tasks
  std::optional<uint16_t> port;     // on this machine, which leads to the job's; 0: any
  bool unbuffered = false;          // output is passed on without waiting for whole lines

  // Processes that start together and are connected to this terminal.
  bool has_tasks() const {
    return label || pty || port || unbuffered || options.has("--tasks") || options.has("--tasks-per-node") ||
           options.is_on("--rank-variables");
  }
};

// Fills in the job from the command line, the script and what it inherits from this process.
// A step gets its job's environment and directory instead.
absl::Status prepare(const Context& context, SubmitOptions options, Submission* job,
                     bool inside_a_job = false);

// The jobs that it waits for become its dependencies: only the cluster knows the numbers of tasks.
absl::Status find_awaited(Session& session, Submission* job);

// `xce run` with tasks: see frontend/launch/tasks.h. Gives the highest exit code.
absl::StatusOr<int> run_with_tasks(const Context& context, const SubmitCommand& command);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_JOBS_SUBMITTING_H_
