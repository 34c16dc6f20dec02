// What happens to the jobs that name a reservation when it ends or is deleted. A job that does not
// follow Slurm (compat/meanings.h) keeps running or waiting. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_RESERVATION_ENDS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_RESERVATION_ENDS_H_

#include "controller/state/tables/tables.h"

namespace xce::state {

// Stops the attempts whose occurrence has ended, which makes them TIMEOUT. Must run before
// end_reservations().
void stop_jobs_of_ended_reservations(ApplyContext& context);

// hold_if_reservation_is_gone() for all waiting jobs, if this entry has removed a reservation.
void hold_jobs_of_removed_reservations(ApplyContext& context);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_RESERVATION_ENDS_H_
