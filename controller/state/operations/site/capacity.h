// Keeps the book of capacity and the hosts' history in step with the hosts. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_SITE_CAPACITY_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_SITE_CAPACITY_H_

#include "controller/state/tables/tables.h"

namespace xce::state {

// Records the hosts, queues and reservations that an entry has touched. Call it at the entry's end.
void record_capacity(ApplyContext& context);
// Makes the records fit the hosts again after parts of a snapshot were lost.
void repair_capacity(Tables& tables);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_SITE_CAPACITY_H_
