// The waiting jobs of a user who is removed from their account. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_FORMER_MEMBERS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_FORMER_MEMBERS_H_

#include <string>
#include <vector>

#include "controller/state/tables/tables.h"

namespace xce::state {

// Holds those jobs. Their owner can move them to another account and release them. Runs after each
// command that can remove a user.
void hold_jobs_of_former_members(ApplyContext& context);
// The same for those of these users who are blocked.
void hold_jobs_of_blocked_users(ApplyContext& context, const std::vector<std::string>& users);
// For those of these users who are not blocked: their jobs stay held, but no longer say "is blocked".
void update_reasons_of_unblocked_users(ApplyContext& context,
                                       const std::vector<std::string>& users);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_FORMER_MEMBERS_H_
