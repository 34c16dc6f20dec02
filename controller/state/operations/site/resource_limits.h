// The limits of 0.6: those on generic resources, those per account in a QOS, and the way in which
// a limit counts. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_SITE_RESOURCE_LIMITS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_SITE_RESOURCE_LIMITS_H_

#include "model/types/command.h"

namespace xce::state {

struct Tables;

Result check_resource_limits(const Policy& policy);
// Gives a record from an older client the limits that this client does not know.
void keep_resource_limits(const Policy& old, Policy* policy);
// Sets Quota::exact_limits: a new or changed limit counts footprints, and any other keeps its way of
// counting. `old` is null for a new record.
// Returns whether that has changed `policy`.
bool settle_counting(const Tables& tables, const Policy* old, Policy* policy);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_SITE_RESOURCE_LIMITS_H_
