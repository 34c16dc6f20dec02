// The hosts, CPUs, memory and GPUs that a job gets for its options. PURE.
#ifndef XCE_SUBMISSION_LAYOUT_JOB_LAYOUT_H_
#define XCE_SUBMISSION_LAYOUT_JOB_LAYOUT_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "model/types/job.h"
#include "submission/layout/request.h"

namespace xce::layout {

struct JobLayout {
  uint32_t tasks = 0;           // for SLURM_NTASKS; 0: the options imply no number
  uint32_t tasks_per_node = 0;  // if the GPUs per node and per task imply it
  std::vector<std::string> warnings;
};

// Sets the sizes in `spec` and `options`. `most_gpus` is the largest number of suitable GPUs on one
// host, or 0 if unknown. InvalidArgument names the options that contradict each other.
absl::StatusOr<JobLayout> lay_out_job(Request request, uint32_t most_gpus, JobSpec* spec,
                                      JobOptions* options);

}  // namespace xce::layout

#endif  // XCE_SUBMISSION_LAYOUT_JOB_LAYOUT_H_
