// Checks the time, users and size of a new reservation, which need no hosts. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_SITE_RESERVATION_TERMS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_SITE_RESERVATION_TERMS_H_

#include "model/types/command.h"

namespace xce::state {

struct Tables;

Result check_reservation_terms(const Tables& tables, const Reservation& wanted);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_SITE_RESERVATION_TERMS_H_
