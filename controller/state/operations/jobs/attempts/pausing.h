// Stops and restarts the clock of a job or step that an administrator suspends, or whose lease has
// expired. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_PAUSING_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_PAUSING_H_

#include <cstdint>

#include "controller/state/tables/tables.h"

namespace xce::state {

// Returns false if the job is already paused, or has not started. The caller touches the job.
bool begin_pause(ApplyContext& context, Job& job);

// Returns false if the job is not paused. The caller touches the job.
bool end_pause(ApplyContext& context, Job& job, int64_t end_ms);

// Its shepherd has paused it for `total_s` so far, because its lease had expired.
void note_lease_pauses(ApplyContext& context, Job& job, uint32_t total_s);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_PAUSING_H_
