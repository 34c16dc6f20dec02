// Which GPUs a job has. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_GPU_IDENTITIES_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_GPU_IDENTITIES_H_

#include <vector>

#include "controller/state/tables/tables.h"

namespace xce::state {

// Fills in Gres::devices for the allocations that `job` is about to get. They stay empty if they
// would make the job larger than kMaxJobBytes. Its GPUs are then known only by their numbers.
void identify_gpus(const Tables& tables, const Job& job, std::vector<Alloc>* allocs);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_GPU_IDENTITIES_H_
