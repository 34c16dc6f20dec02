// Invariants of the state. PURE.
#ifndef XCE_CONTROLLER_STATE_QUERIES_CHECK_H_
#define XCE_CONTROLLER_STATE_QUERIES_CHECK_H_

#include <string>
#include <vector>

#include "controller/state/tables/tables.h"

namespace xce::state {

// What is wrong, at most kMaxFaults of it, in words. Reads everything.
inline constexpr size_t kMaxFaults = 50;
std::vector<std::string> find_faults(const Tables& tables);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_QUERIES_CHECK_H_
