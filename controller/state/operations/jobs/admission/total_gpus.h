// The request of a job with a total of GPUs (model/fit/total_gpus.h), and its allocation. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_TOTAL_GPUS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_TOTAL_GPUS_H_

#include <cstdint>
#include <vector>

#include "model/types/command.h"

namespace xce::state {

Result check_total_gpus(const JobSpec& spec);

// Whether the hosts of such a job together have all its shares.
bool has_all_shares(const std::vector<Alloc>& allocs, const JobSpec& spec);

// A change of the job's GPUs, CPUs or memory replaces its total, or its amounts per GPU. With
// GPUs per host, the remaining amounts become amounts per host.
void drop_replaced_totals(uint32_t modify_mask, JobSpec& spec);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_TOTAL_GPUS_H_
