// What a coordinator may change in their account. The limits and budgets of an account bind all
// that is below it anyway. These checks cover what a lower record could override or hide. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_SITE_DELEGATION_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_SITE_DELEGATION_H_

#include "controller/state/tables/tables.h"

namespace xce::state {

// `wanted` is the association as it would be stored, or the one to remove.
Result check_delegation(const Tables& tables, const Identity& who, const PolicyControl& control,
                        const Association& wanted);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_SITE_DELEGATION_H_
