// Suspend, resume, hold, release and requeue: the job controls that set the flags of holds.h. The
// caller has checked that the request comes from the job's owner or an administrator. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_COMMANDS_ORDERS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_COMMANDS_ORDERS_H_

#include "controller/state/operations/commands/control_request.h"

namespace xce::state::controls {

struct Orders {
  using Order = Verdict (*)(const Request& request, const Tasks& of);
  Order suspend, resume, hold, release, requeue;
};
extern const Orders kOrders;      // from cluster version 0.5
extern const Orders kOrdersOf04;  // before it

// E_XCE_PERM if an administrator has suspended the job and its owner asks.
Verdict check_admin_suspend(const Request& request, const Tasks& of);

}  // namespace xce::state::controls

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_COMMANDS_ORDERS_H_
