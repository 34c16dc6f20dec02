// Coordinators cannot lift the restrictions of their own memberships: neither by a change, nor by
// leaving and joining again, nor by joining another of their accounts. A record does not say who
// has set a value, so this also covers what they have set themselves. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_SITE_OWN_MEMBERSHIP_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_SITE_OWN_MEMBERSHIP_H_

#include "controller/state/tables/tables.h"

namespace xce::state {

// `wanted` is the sender's membership in or below the coordinated account `top`, as it would be
// stored, or the one to remove.
Result check_own_membership(const Tables& tables, const Association& top, const Association& wanted,
                            bool removes);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_SITE_OWN_MEMBERSHIP_H_
