// Asks the controllers what the caller may do and see. I/O; the session's thread.
#ifndef XCE_FRONTEND_SESSION_CALLER_H_
#define XCE_FRONTEND_SESSION_CALLER_H_

#include <string>

#include "absl/status/statusor.h"
#include "frontend/session/session.h"
#include "model/access/roles.h"
#include "model/types/access.h"

namespace xce::cli {

absl::StatusOr<AccessInfo> read_access(Session& session);

// Whether the caller has a right over the whole cluster. It is for choosing a default or a message:
// the controllers decide each request.
bool may_do_all(const AccessInfo& access, authz::Right right);

// As no_such_job(). If other users' jobs are private, it says so, whether or not the job exists.
absl::Status no_visible_job(Session& session, const std::string& names);
// The error for a job or array, such as "job 17", that the caller has seen and no longer finds.
absl::Status forgotten(Session& session, const std::string& what);

// Prints a warning if private data is missing from the sums that a command shows. `from_jobs`: it
// has added up jobs instead of usage.
void warn_of_private_usage(Session& session, bool from_jobs = false);

}  // namespace xce::cli

#endif  // XCE_FRONTEND_SESSION_CALLER_H_
