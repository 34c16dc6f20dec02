// Refuses host lists that are expensive to expand before they reach the log, where every controller
// would pay for them. The state machine still accepts such lists, because older logs may contain
// them. A list that is expensive to search is accepted, and charged to the work budget.
#ifndef XCE_CONTROLLER_SERVICE_WRITES_HOST_LIST_LIMITS_H_
#define XCE_CONTROLLER_SERVICE_WRITES_HOST_LIST_LIMITS_H_

#include <functional>

#include "model/types/command.h"

namespace xce::service {

// Why the operation's host lists cost too much, or nothing. Takes time in proportion to their
// length. Leaves syntax errors and texts that are too long to the state machine. Calls
// `on_progress` after every few KiB of them.
CodedText host_list_refusal(const Op& op, const std::function<void()>& on_progress);

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_WRITES_HOST_LIST_LIMITS_H_
