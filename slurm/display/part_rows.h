// Slurm's commands show each part of a heterogeneous job as a job of its own. Values alone.
#ifndef XCE_SLURM_DISPLAY_PART_ROWS_H_
#define XCE_SLURM_DISPLAY_PART_ROWS_H_

#include <vector>

#include "model/types/job.h"

namespace xce::slurm {

// fit::views_of_parts(), each with its own share of the job's usage and earlier attempts.
std::vector<Job> shown_parts_of(const Job& job);

// Makes each record of a step in a heterogeneous job one of the part that has its host. Drops it if
// only other parts of that job are among `jobs`.
void assign_steps_to_parts(const std::vector<Job>& jobs, std::vector<Job>* records);

// The part of its step that a record belongs to: the 1 of 17.0+1. -1: the step has no parts.
int step_part_of(const Job& record);

}  // namespace xce::slurm

#endif  // XCE_SLURM_DISPLAY_PART_ROWS_H_
