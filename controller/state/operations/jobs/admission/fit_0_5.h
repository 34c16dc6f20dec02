// How releases up to 0.5 decided whether a job fits. Their logs must give the same results, so this
// never changes. They did not add up GPUs that a job asks for in several ways. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_FIT_0_5_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_FIT_0_5_H_

#include <cstdint>

#include "model/types/host.h"
#include "model/types/job.h"

namespace xce::state {

uint64_t room_for_tasks_0_5(const HostAttrs& host, const JobSpec& spec);
bool covers_0_5(const Alloc& alloc, const JobSpec& spec);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_FIT_0_5_H_
