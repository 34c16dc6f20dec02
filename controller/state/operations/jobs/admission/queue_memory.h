// Whether a job's memory is limited and reserved. Its queues decide, and the job carries the answer
// to the scheduler and the worker. With several queues, the strictest one counts. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_QUEUE_MEMORY_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_QUEUE_MEMORY_H_

#include "controller/state/tables/tables.h"
#include "model/types/job.h"

namespace xce::state {

// Apart from what its parts name.
bool names_memory(const JobSpec& spec);
// Gives a job that names no memory the queue's default, if it has one. Skips a job whose parts are
// in several queues.
void add_default_memory(const Queue& queue, JobSpec& spec);
// For such a job. The queue of each part must exist.
void add_default_memory_of_part_queues(const Tables& tables, JobSpec& spec);
// After those: keeps the default of the hosts within the queue's maximum per CPU.
void cap_memory_of_hosts(const Tables& tables, JobSpec& spec);

// Before admission, so that neither a request nor an earlier queue can relax the rules.
void drop_memory_rules_of_queue(JobSpec& spec);
// After admission, when the job's queues are known.
void add_memory_rules_of_queue(const Tables& tables, JobSpec& spec);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_QUEUE_MEMORY_H_
