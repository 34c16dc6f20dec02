// Where the tasks of an srun command run inside a job, and what they get there. PURE.
#ifndef XCE_SUBMISSION_LAYOUT_STEP_LAYOUT_H_
#define XCE_SUBMISSION_LAYOUT_STEP_LAYOUT_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "model/types/job.h"
#include "submission/layout/request.h"

namespace xce::layout {

struct StepLayout {
  Step step;                          // the lists, share, cyclic, gpu_type, movable and never_waits
  uint32_t cpus = 1;                  // per task
  std::string order;                  // of the ranks, for stream::Layout::ordered
  std::string gpu_binding;            // that the GPU options imply, for Binding::parse; "": none
  std::string distribution;           // for SLURM_DISTRIBUTION
  bool keeps_tasks_per_node = false;  // --ntasks-per-node was given and holds
  std::vector<std::string> warnings;
};

// `all` has the options from the command line and from the job's variables, and `typed` only the
// former. InvalidArgument says what the job lacks, in the words that programs know from Slurm.
absl::StatusOr<StepLayout> lay_out_step(const Request& all, const Request& typed, const Job& job);

// The same for an srun that has allocated the job itself, and so uses all of it.
absl::StatusOr<StepLayout> lay_out_only_step(Request request, const Job& job);

}  // namespace xce::layout

#endif  // XCE_SUBMISSION_LAYOUT_STEP_LAYOUT_H_
