// What the commands that change jobs have in common. Main thread.
#ifndef XCE_CLI_COMMANDS_JOBS_JOB_CHANGES_H_
#define XCE_CLI_COMMANDS_JOBS_JOB_CHANGES_H_

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "cli/commands/jobs/submit_options.h"
#include "frontend/session/session.h"

namespace xce::cli {

// Adds --quiet and --op-key. Both values outlive the command.
void add_write_options(CLI::App* app, bool* quiet, std::string* op_key);

// Whether any option of add_filter() was given.
bool has_criteria(const JobFilter& filter);

// Sets what the control changes, and into what.
absl::Status read_changes(Session& session, const SubmitOptions& options, JobControl* control);

// A change replaces all of a job's generic resources, but --gpus means only its GPUs.
absl::Status keep_other_resources(const std::vector<Job>& jobs, JobSpec* changed);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_JOBS_JOB_CHANGES_H_
