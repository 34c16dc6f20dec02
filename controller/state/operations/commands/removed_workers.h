// A worker that is still running when its host is removed joins again at once. The host is probably
// about to be switched off, so it stays drained. Any other worker joins as a new host. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_COMMANDS_REMOVED_WORKERS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_COMMANDS_REMOVED_WORKERS_H_

#include "controller/state/tables/tables.h"

namespace xce::state {

// Call before an administrator's removal of the host. A lost host that is not drained returns to
// service if its network does.
void note_removal(Tables& tables, const Host& host);

// Call during a join, once the host has the instance of its worker.
void drain_if_removed(ApplyContext& context, Host& host);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_COMMANDS_REMOVED_WORKERS_H_
