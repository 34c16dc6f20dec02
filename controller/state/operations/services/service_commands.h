// The commands that define and change services. replicas.h then adds and stops their jobs. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_SERVICES_SERVICE_COMMANDS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_SERVICES_SERVICE_COMMANDS_H_

#include "controller/state/tables/tables.h"

namespace xce::state {

// A submission with JobOptions::defines_service: creates the service with the job's name, or gives
// it a new revision. It is refused whenever the job would be. Result.count: the service's revision.
Result define_service(ApplyContext& context, const Command& command, const JobSpec& request);

// Result.count: 1 if anything has changed. E_XCE_NOENT, E_XCE_PERM, E_XCE_INVALID.
Result control_service(ApplyContext& context, const Command& command,
                       const ServiceControl& control);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_SERVICES_SERVICE_COMMANDS_H_
