// What a step in one part of a heterogeneous job inherits from the job's plain variables, such as
// SLURM_NTASKS. In Slurm 24.11, these apply wherever the part has no variable of its own. PURE.
#ifndef XCE_SLURM_SUBMIT_PART_INHERITANCE_H_
#define XCE_SLURM_SUBMIT_PART_INHERITANCE_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "slurm/submit/heterogeneous_steps.h"

namespace xce::slurm {

// Adds the job's number of tasks to the options of a part that has none. Returns the variable as
// NAME=VALUE, or "" if nothing was added. `batch`: the job has a batch script.
std::string inherit_task_count(bool batch, SrunPart* part);

// Refuses a part that inherits both memory per host and memory per CPU.
absl::Status check_inherited_memory(bool batch, const std::vector<SrunPart>& parts, size_t number);

}  // namespace xce::slurm

#endif  // XCE_SLURM_SUBMIT_PART_INHERITANCE_H_
