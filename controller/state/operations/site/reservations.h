// Reservations: hosts, or cpus of them, that an operator keeps for some users and queues for a
// time. PURE.
//
// Jobs for which a reservation is may run there as anywhere else, or there alone if they name it. Others start there only when they
// end before it begins, by their time limits; what already runs when a reservation is made goes on.
// The scheduler plans by this, and scheduler.cc refuses dispatches that were planned before.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_SITE_RESERVATIONS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_SITE_RESERVATIONS_H_

#include <vector>

#include "model/types/command.h"

namespace xce::state {

struct Tables;
struct ApplyContext;

inline constexpr size_t kMaxReservations = 1000;
inline constexpr size_t kMaxReservationCommentBytes = 1024;
// How far the clock of a scheduler or a command may differ from an entry's time.
inline constexpr int64_t kReservationSlackMs = 10'000;

// The reservation that the job names, or null.
const Reservation* named_reservation(const Tables& tables, const JobSpec& spec);

// The checks of a new reservation's hosts: their number; and whether they exist and have enough
// CPUs, which includes the first check.
Result check_reserved_host_count(const Reservation& wanted);
Result check_reserved_hosts(const Tables& tables, const Reservation& wanted);

Result control_reservation(ApplyContext& context, const Command& command,
                           const ReservationControl& control);
// Removes those that are over.
void end_reservations(ApplyContext& context);
// Whether the reservation that the job names, if any, is there and for it: NOENT, PERM.
Result check_reservation(const Tables& tables, const JobSpec& spec);
// Whether reservations allow that the job starts now with these allocations.
bool reservations_permit(const Tables& tables, const Job& job, const std::vector<Alloc>& allocs);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_SITE_RESERVATIONS_H_
