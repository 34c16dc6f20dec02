// Queues that give each job whole hosts. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_WHOLE_HOSTS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_WHOLE_HOSTS_H_

#include "model/types/job.h"

namespace xce::state {

struct Tables;

// Before an admission: takes back what an earlier one has added.
void drop_whole_hosts_of_queue(JobSpec& spec);
// After it: gives the job whole hosts if one of its queues is exclusive.
void add_whole_hosts_of_queue(const Tables& tables, JobSpec& spec);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_WHOLE_HOSTS_H_
