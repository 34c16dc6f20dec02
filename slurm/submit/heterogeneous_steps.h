// srun in a heterogeneous job, and "srun a : b", which is one step with one MPI world. Values alone.
#ifndef XCE_SLURM_SUBMIT_HETEROGENEOUS_STEPS_H_
#define XCE_SLURM_SUBMIT_HETEROGENEOUS_STEPS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "frontend/launch/tasks.h"
#include "submission/slurm/options.h"
#include "submission/slurm/submit.h"

namespace xce::slurm {

// One program of an srun command. Most commands have only one.
struct SrunPart {
  uint32_t group = 0;  // the part of a heterogeneous job in which it runs
  Given given;
  Surroundings around = {};
  cli::TaskRun tasks = {};  // from tasks_of()
  // The command's own environment. In `around`, the group's variables have replaced some of it.
  std::vector<std::string> inherited = {};
};

// One part for each group that the typed parts name, in the order of the groups and so of the ranks.
// Sets only `group` and `given`. A part without a program gets that of the next one.
absl::StatusOr<std::vector<SrunPart>> parts_by_group(const std::vector<Given>& typed,
                                                     std::vector<std::string>* warnings);

// place_in() for all parts, which become `run`. In a heterogeneous job each runs in its group. In any
// other, each gets hosts of its own, and by default one task.
absl::StatusOr<std::vector<std::string>> place_parts(const Job& job, std::vector<SrunPart> parts,
                                                     cli::TaskRun* run);

}  // namespace xce::slurm

#endif  // XCE_SLURM_SUBMIT_HETEROGENEOUS_STEPS_H_
