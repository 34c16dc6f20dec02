// An operator's exception applies to the job as it was then. These functions keep an owner from
// extending it to a larger request. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_ENLARGEMENT_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_ENLARGEMENT_H_

#include <cstdint>

#include "controller/state/tables/tables.h"

namespace xce::state {

// Whether a change of the fields in `mask` asks for more of any resource, more time, or more array
// tasks at once. Both requests must have been admitted.
bool is_enlarged(const JobSpec& before, const JobSpec& after, uint32_t mask);

// One of the job's queues whose maximum time the job exceeds, or null.
const Queue* queue_with_less_time(const Tables& tables, const JobSpec& spec);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_ENLARGEMENT_H_
