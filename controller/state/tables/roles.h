// The roles of users, and what they may see. The primary looks up a user's groups and puts them
// into the command, so every controller finds the same role. PURE.
#ifndef XCE_CONTROLLER_STATE_TABLES_ROLES_H_
#define XCE_CONTROLLER_STATE_TABLES_ROLES_H_

#include <string>

#include "controller/state/tables/tables.h"

namespace xce::state {

bool has_roles(const Tables& tables);
bool has_roles_for_groups(const Tables& tables);
// The highest role of `who.user` and `who.groups`.
SiteRole role_of(const Tables& tables, const Identity& who);

// The highest account that the caller coordinates and that contains `account`, or null.
const Association* coordinated_top(const Tables& tables, const Identity& who,
                                   const std::string& account);
// Whether the caller has the right for a job, as its owner, its coordinator or by their role.
bool has_right_for(const Tables& tables, const Identity& who, authz::Right right,
                   const JobSpec& job);
// `refusal` names the job's owner, so it is replaced if jobs are private.
CodedText denial_for_job(const Tables& tables, const std::string& job, CodedText refusal);
// A reason of the scheduler, in the form that the job's owner may read.
CodedText reason_for_owner(const Tables& tables, const CodedText& reason);

Viewer viewer_of(const Tables& tables, const Identity& who);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_TABLES_ROLES_H_
