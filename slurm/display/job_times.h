// The times of a job as Slurm defines them, in milliseconds since the epoch; 0: none. No I/O.
#ifndef XCE_SLURM_DISPLAY_JOB_TIMES_H_
#define XCE_SLURM_DISPLAY_JOB_TIMES_H_

#include <cstdint>
#include <vector>

#include "model/types/job.h"
#include "slurm/display/rows.h"

namespace xce::slurm {

// From when nothing but the cluster keeps the job waiting. With --begin, that is in the future.
// Tasks that wait for their array's limit have none.
int64_t eligible_time_ms(const Job& job);
// From when the job's age counts, which it also does behind its array's limit.
int64_t accrue_time_ms(const Job& job);
// When it started, or is expected to.
int64_t start_time_ms(const Job& job);
// The same, but a job that ended without running starts at its end, and one that waits for a
// dependency or its array's limit has no expected start.
int64_t start_or_end_time_ms(const Job& job);
// When it started. In a truncated row, a job that has not started starts at its end.
int64_t accounted_start_ms(const JobRow& row);
// The end that follows from start_or_end_time_ms().
int64_t planned_end_time_ms(const Job& job);

// A step inherits the time that its job has left, but Slurm shows only a limit of its own. `rows`
// are as rows_of() returns them.
void clear_inherited_limits(std::vector<JobRow>* rows);

}  // namespace xce::slurm

#endif  // XCE_SLURM_DISPLAY_JOB_TIMES_H_
