// Checks requests for a part of a GPU, and the allocations that meet them. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_GPU_FRACTIONS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_GPU_FRACTIONS_H_

#include "model/types/command.h"

namespace xce::state {

Result check_gpu_fraction(const JobSpec& spec);

// Whether the allocation's fraction, if it has one, is well formed and enough for the job.
// `of_host` are the host's resources, which decide how large a shard is.
bool covers_gpu_fraction(const Alloc& alloc, const JobSpec& spec, const std::vector<Gres>& of_host);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_GPU_FRACTIONS_H_
