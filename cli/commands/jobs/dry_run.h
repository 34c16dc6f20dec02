// What `xce submit --dry-run` prints. No I/O.
#ifndef XCE_CLI_COMMANDS_JOBS_DRY_RUN_H_
#define XCE_CLI_COMMANDS_JOBS_DRY_RUN_H_

#include <string>

#include "model/json/json.h"
#include "model/types/job.h"

namespace xce::cli {

// A summary, and for a sample sheet a table with every task.
std::string dry_run_text(const JobSpec& spec);
Json dry_run_json(const JobSpec& spec);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_JOBS_DRY_RUN_H_
