// Checks, changes and lists the limits of limit_table.h. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_SITE_LIMITS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_SITE_LIMITS_H_

#include <string>
#include <vector>

#include "controller/state/tables/limit_table.h"
#include "model/types/command.h"

namespace xce::state {

struct Tables;
struct ApplyContext;

// Whether this user may have so much more; who: who asks. An administrator is bound by the limits
// of all users together alone.
Result check_limits(const Tables& tables, const Identity& who, const std::string& user,
                    const JobUse::Use& more);

// The same for the records into which a cancellation divides an array. They may fill twice the
// limits, so that a user who has reached them can still cancel tasks.
Result check_cancel_limits(const Tables& tables, const Identity& who, const std::string& user,
                           const JobUse::Use& more);

// The same for steps, which are compared with the limits on their own. Otherwise, a full queue
// would make the jobs that already run fail.
Result check_step_limits(const Tables& tables, const Identity& who, const std::string& user,
                         const JobUse::Use& more);

Result control_limits(ApplyContext& context, const Command& command, const LimitControl& control);

// What the user has of his limits, then all users together; "*": each user who has something.
std::vector<LimitUse> list_limits(const Tables& tables, const std::string& user);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_SITE_LIMITS_H_
