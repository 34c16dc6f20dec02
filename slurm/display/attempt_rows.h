// Attempts and their usage, as sacct and seff show them.
#ifndef XCE_SLURM_DISPLAY_ATTEMPT_ROWS_H_
#define XCE_SLURM_DISPLAY_ATTEMPT_ROWS_H_

#include <string>
#include <vector>

#include "model/types/job.h"
#include "slurm/display/rows.h"

namespace xce::slurm {

// The job as it was at the end of each earlier attempt, oldest first, for `sacct --duplicates`.
std::vector<Job> earlier_attempts(const Job& job);

// Whether the step ran in the job's current or last attempt, even if a restore has renumbered it.
bool is_step_of(const Job& record, const Job& job);

// What the job's script used. `steps` is the usage of the steps of the same attempt.
Usage script_usage(const Job& job, const Usage& steps);

// What the script and the steps used together.
Usage total_usage(const Job& job, const Usage& steps);

// The output of seff. `records` has one record per step and host.
std::string efficiency_report(const Job& job, const std::vector<Job>& records, const Facts& facts);

}  // namespace xce::slurm

#endif  // XCE_SLURM_DISPLAY_ATTEMPT_ROWS_H_
