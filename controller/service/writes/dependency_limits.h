// Limits on requests that list many dependencies. The decoder bounds the list itself
// (model/wire/by_fields.h). PURE.
#ifndef XCE_CONTROLLER_SERVICE_WRITES_DEPENDENCY_LIMITS_H_
#define XCE_CONTROLLER_SERVICE_WRITES_DEPENDENCY_LIMITS_H_

#include "controller/state/state.h"
#include "model/types/coded_text.h"
#include "model/types/command.h"

namespace xce::service {

// Why the operation's dependencies are refused; empty if they are not.
CodedText dependency_refusal(const state::State& state, const Op& op);

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_WRITES_DEPENDENCY_LIMITS_H_
