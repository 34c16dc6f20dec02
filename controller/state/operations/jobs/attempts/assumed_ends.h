// Records that an outcome was assumed, so that late_results.h can correct it. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_ASSUMED_ENDS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_ASSUMED_ENDS_H_

#include <cstdint>

#include "controller/state/tables/tables.h"

namespace xce::state {

// Call when the end of a script is recorded. It is assumed if the script's host is unreachable.
void note_assumed_end(ApplyContext& context, Job& job);
// Call for a job that restarts automatically, with its record from just before it began to wait.
void keep_assumption(const Job& ended, Job& job);
// A write from this attempt has been refused, because the controllers have ended the attempt.
void note_refused_write(Tables& tables, JobId id, uint32_t attempt);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_ASSUMED_ENDS_H_
