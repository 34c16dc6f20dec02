// Jobs that start in whichever of several queues has room (JobOptions::queues). PURE.
//
// Each time such a job is admitted, it keeps the queues that accept it. The scheduler places one
// request, whatever the queue, so the queues' defaults are merged:
//
//   time limit     that of the queue in which the job starts. If a deadline, a budget or a limit
//                  of its account needs it earlier, the shortest
//   memory, hosts  the smallest default and the smallest maximum
//   grace period   the longest, lowered at the start to what that queue allows
//   requeue        that of the queue in which the job starts
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_SEVERAL_QUEUES_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_SEVERAL_QUEUES_H_

#include <string>

#include "controller/state/operations/jobs/admission/queue_admission.h"
#include "model/types/job.h"

namespace xce::state {

struct ApplyContext;

// admit() for a job with JobOptions::queues. If all queues refuse it, returns the first refusal. If
// only some do, the result is a success whose message names them.
Result admit_to_queues(const Tables& tables, const Admission& admission, JobSpec& spec);

// The job as it would run in `queue`, which must be one of its queues.
Job moved_to_queue(const Tables& tables, const Job& job, const std::string& queue);

// Takes `queue` from the waiting job's queues if it no longer admits the job, so that the scheduler
// does not choose it again. Returns whether it did. Never takes JobSpec::queue.
bool leave_unless_admitted(ApplyContext& context, JobId id, const std::string& queue);

// For an owner's requeue of a running job, whose restart will not check groups. Removes the queues
// whose groups exclude the owner, or refuses if the job runs in one.
Result leave_queues_of_lost_groups(const Tables& tables, const Identity& owner, JobSpec& spec);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_SEVERAL_QUEUES_H_
