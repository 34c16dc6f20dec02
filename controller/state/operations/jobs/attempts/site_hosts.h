// The short list of a job's hosts that its prologs and epilogs need (submission/layout/job_hosts.h), and
// their addresses. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_SITE_HOSTS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_SITE_HOSTS_H_

#include "controller/state/tables/tables.h"

namespace xce::state {

// For a job that has just been placed. Sets AttemptLog::job_hosts if one of its hosts needs it.
void list_hosts_for_site(const Tables& tables, Job& job);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_SITE_HOSTS_H_
