// Queues that give each job whole hosts. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_WHOLE_HOSTS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_WHOLE_HOSTS_H_

#include "model/types/job.h"

namespace xce::state {

struct Tables;

// Makes an admitted job exclusive if one of its queues is, and undoes that if none is any longer.
void settle_whole_hosts(const Tables& tables, JobSpec& spec);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_WHOLE_HOSTS_H_
