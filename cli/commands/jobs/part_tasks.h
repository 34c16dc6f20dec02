// The tasks of `xce run` in a job with parts. No I/O.
#ifndef XCE_CLI_COMMANDS_JOBS_PART_TASKS_H_
#define XCE_CLI_COMMANDS_JOBS_PART_TASKS_H_

#include <cstdint>

#include "frontend/launch/tasks.h"
#include "model/types/job.h"

namespace xce::cli {

// Whether any part gives its number of tasks.
bool parts_have_tasks(const JobSpec& spec);

// Gives each host its part's tasks and GPUs per task. Changes nothing if the job has no parts or no
// hosts, or if `run` asks for another number of tasks than they have together.
void place_tasks_by_part(const Job& job, TaskRun* run);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_JOBS_PART_TASKS_H_
