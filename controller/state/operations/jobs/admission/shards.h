// A job's shards on a host must all be on one GPU. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_SHARDS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_SHARDS_H_

#include <cstdint>

#include "controller/state/tables/tables.h"
#include "model/types/job.h"

namespace xce::state {

// The shards that the job needs at least on one GPU of its fullest host, or 0. Beside whole GPUs or
// hosts, shards are only counted.
uint32_t shards_on_one_gpu(const JobSpec& spec);

// Refuses a job if hosts offer shards, but none of their GPUs has enough.
Result check_shards(const Tables& tables, const JobSpec& spec);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_SHARDS_H_
