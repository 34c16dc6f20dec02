// Writes from inside a job. libxce sends the job and the attempt with each of them, so that a
// process that is left over from an earlier attempt cannot change anything. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_COMMANDS_ORIGIN_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_COMMANDS_ORIGIN_H_

#include "controller/state/tables/tables.h"

namespace xce::state {

// E_XCE_STALE if the command comes from an attempt of the caller's own job that the controllers
// have replaced or given up, or from an archived job. Any other origin is ignored: it may be a job
// of another cluster.
Result check_origin(const Tables& tables, const Command& command);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_COMMANDS_ORIGIN_H_
