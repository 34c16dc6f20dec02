// What reservations leave to a job, as docs/admin/queues.md states it. PURE.
#ifndef XCE_E2E_SIM_PLANNING_RESERVATIONS_H_
#define XCE_E2E_SIM_PLANNING_RESERVATIONS_H_

#include <cstdint>
#include <string>

#include "e2e/sim/planning/placements.h"

namespace xce::planning {

// How much later than the first one the current or next occurrence is.
int64_t shift_of_occurrence_ms(const Reservation& reservation, int64_t time_ms);
bool is_in_force(const Reservation& reservation, int64_t from_ms, int64_t until_ms);
bool covers_host(const Reservation& reservation, const std::string& host);
bool is_member(const World& world, const Request& request, const Reservation& reservation);
// Null if the job names none, or it has been deleted.
const Reservation* named_reservation(const World& world, const Request& request);
// By when a job that starts now is gone because its reservation ends. kNoTime if it names none.
int64_t end_with_reservation_ms(const World& world, const Request& request);

// True also if the job names none.
bool is_in_named_reservation(const World& world, const Request& request, const std::string& host);
// The most CPUs that reservations let the job take on the host from now until `end_ms`.
uint32_t unreserved_cpus(const World& world, const Request& request, const Machine& host,
                         int64_t end_ms);

}  // namespace xce::planning

#endif  // XCE_E2E_SIM_PLANNING_RESERVATIONS_H_
