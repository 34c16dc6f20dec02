// A worker without root would run every job with its own user's rights, so its host gets only that
// user's jobs. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_PERSONAL_HOSTS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_PERSONAL_HOSTS_H_

#include <vector>

#include "controller/state/tables/tables.h"

namespace xce::state {

inline bool is_for_another_user(const HostAttrs& host, const JobSpec& spec) {
  return !host.only_user.empty() && host.only_user != spec.user;
}

// Whether a dispatch names such a host. The waiting record of the job then avoids all of them,
// because the scheduler does not choose hosts by user.
bool avoid_personal_hosts(ApplyContext& context, JobId id, const std::vector<Alloc>& allocs);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_PERSONAL_HOSTS_H_
