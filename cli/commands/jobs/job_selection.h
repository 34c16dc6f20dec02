// Selecting jobs and array tasks by state or by the cause of their failure. Main thread.
#ifndef XCE_CLI_COMMANDS_JOBS_JOB_SELECTION_H_
#define XCE_CLI_COMMANDS_JOBS_JOB_SELECTION_H_

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "frontend/session/session.h"
#include "frontend/text/labels.h"
#include "model/failures/failures.h"

namespace xce::cli {

inline constexpr uint32_t kUnsuccessfulStates =
    kEndedStates & ~(1U << static_cast<int>(JobState::kCompleted));

// Adds --cause. `causes` outlives the command.
void add_cause_option(CLI::App* command, Causes* causes);

// The records of the named jobs and arrays that match, including archived ones.
absl::StatusOr<std::vector<Job>> records_of(Session& session, const std::vector<Resolved>& named,
                                            const JobFilter& filter, const Causes& causes);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_JOBS_JOB_SELECTION_H_
