// Gives a request the role of its user, and tells what is hidden from its caller. PURE.
#ifndef XCE_CONTROLLER_SERVICE_ACCESS_CALLER_ROLES_H_
#define XCE_CONTROLLER_SERVICE_ACCESS_CALLER_ROLES_H_

#include <memory>

#include "controller/service/options.h"
#include "controller/service/request.h"
#include "controller/state/state.h"

namespace xce::service {

// Whether the user's groups must be looked up before resolve_role().
bool needs_groups_for_role(const state::State& state, const ServiceOptions& options,
                           const Request& request);
// Sets the role and the groups in `request->who`. It may be called again for the same request.
void resolve_role(const state::State& state, const ServiceOptions& options, Request* request);

// Null if nothing is hidden from the caller.
std::shared_ptr<const Viewer> restriction_of(const state::State& state, const Identity& who);

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_ACCESS_CALLER_ROLES_H_
