// Reservations that ask for a number of hosts. The controllers choose the hosts and list them in
// the record, so everything else treats them as any other reservation. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_SITE_COUNTED_RESERVATIONS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_SITE_COUNTED_RESERVATIONS_H_

#include <optional>

#include "model/types/command.h"

namespace xce::state {

struct Tables;
struct ApplyContext;

// Other changes, as of its users or comment, must not fail because one of its hosts has.
bool changes_choice_of_hosts(const Reservation& old, const Reservation& wanted);

// Fills in the hosts if the reservation has a number. Those that it lists already are preferred.
Result choose_reserved_hosts(const Tables& tables, Reservation* wanted);
// The same for a configuration. Leaves `with_hosts` empty if there is nothing to choose.
Result choose_reserved_hosts(const Tables& tables, const ConfigChange& change,
                             std::optional<ConfigChange>* with_hosts);

// Replaces the hosts that are out of service, as far as others can be found. A maintenance window
// keeps its hosts.
void replace_reserved_hosts(ApplyContext& context);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_SITE_COUNTED_RESERVATIONS_H_
