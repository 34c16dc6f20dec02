// Limits on requests that list many dependencies. The decoder bounds the list itself
// (model/wire/by_fields.h). PURE.
#ifndef XCE_CONTROLLER_SERVICE_WRITES_DEPENDENCY_LIMITS_H_
#define XCE_CONTROLLER_SERVICE_WRITES_DEPENDENCY_LIMITS_H_

#include <cstddef>

#include "controller/state/state.h"
#include "model/types/coded_text.h"
#include "model/types/command.h"

namespace xce::service {

// The longest list that programs of release 0.4 and earlier can decode.
inline constexpr size_t kMaxDependencies04 = 1024;

// Whether the operation carries a longer list, even one that it does not use.
bool has_long_dependencies(const Op& op);

// Why the operation's dependencies are refused; empty if they are not.
CodedText dependency_refusal(const state::State& state, const Op& op);

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_WRITES_DEPENDENCY_LIMITS_H_
