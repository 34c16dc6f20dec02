// Jobs whose parts are in different queues. PURE.
//
// A part gets hosts of its own queue. That queue must admit it, limits the job's time and grace
// period, and keeps the job waiting while it is stopped.
//
// For everything else the whole job counts in one queue, JobSpec::queue: limits on running jobs,
// price, priority and preemption. That is the first of the parts' queues whose settings are at least
// as strict as those of all the others. If there is none, the job is refused.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_PART_QUEUES_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_PART_QUEUES_H_

#include "controller/state/operations/jobs/admission/queue_admission.h"
#include "model/types/command.h"

namespace xce::state {

struct Tables;

// admit() for a job with fit::has_part_queues().
Result admit_to_part_queues(const Tables& tables, const Admission& admission, JobSpec& spec);

// False once a queue of the job's parts is gone, or has become stricter than the one it counts in.
bool counts_in_right_queue(const Tables& tables, const JobSpec& spec);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_PART_QUEUES_H_
