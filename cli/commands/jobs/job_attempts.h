// The parts of `xce job` about restarts: recovery options, attempts and steps.
#ifndef XCE_CLI_COMMANDS_JOBS_JOB_ATTEMPTS_H_
#define XCE_CLI_COMMANDS_JOBS_JOB_ATTEMPTS_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "frontend/session/session.h"
#include "model/text/table.h"
#include "model/types/job.h"

namespace xce::cli {

// Adds a line for each recovery option that is set.
void add_recovery_options(const JobSpec& spec, Sheet* sheet);
// The task that failed first, and the hosts that a waiting retry avoids.
void add_first_failure(const Job& job, Sheet* sheet);

// Adds the checkpoint, and for a job that was restarted, the time lost.
void add_progress(const Job& job, int64_t now_ms, Sheet* sheet);

// A blank line and a table of the job's attempts; "" if it has no earlier ones.
std::string attempts_table(const Job& job, int64_t now_ms);

// A blank line and a table of the job's most recent steps; "" if it has none.
absl::StatusOr<std::string> steps_table(Session& session, const Job& job, int64_t now_ms);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_JOBS_JOB_ATTEMPTS_H_
