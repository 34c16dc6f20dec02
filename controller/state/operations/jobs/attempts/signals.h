// Signals for running jobs and steps, from the request to the worker's confirmation
// (model/types/signals.h). PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_SIGNALS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_SIGNALS_H_

#include <cstdint>
#include <string>

#include "controller/state/tables/tables.h"

namespace xce::state {

// Refuses a user's signal unless the job and each step that would get it have room for it. `label`
// names the job in the refusal.
Result check_room_for_signal(const Tables& tables, const Job& job, SignalTo to,
                             const std::string& label);

// Adds a signal for the processes of this job or step alone. If it has no room, which only XCE's
// own warnings can find, a signal that is already pending is not added again.
void send_signal(ApplyContext& context, Job& job, uint32_t signal, SignalTo to);

// Applies a report of the kind `signalled`.
void confirm_signals(Job& job, const Report& report);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_SIGNALS_H_
