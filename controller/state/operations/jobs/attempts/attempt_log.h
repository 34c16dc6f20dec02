// Edits of a job's AttemptLog that have no effect on other jobs or on hosts. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_ATTEMPT_LOG_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_ATTEMPT_LOG_H_

#include <cstdint>
#include <utility>

#include "controller/state/tables/tables.h"

namespace xce::state {

// Changes a copy of the job's AttemptLog, which events share, and stores it.
template <typename Edit>
void edit_attempts(Job& job, const Edit& edit) {
  AttemptLog log = job.attempts;
  edit(log);
  job.attempts = std::move(log);
}

// The job of a step, if the step's attempt still has its hosts; otherwise null.
Job* running_owner(Tables& tables, const Job& step);

// Whether the worker on the first host of this job or step has a release with verdicts.
bool knows_verdicts(const Tables& tables, const Job& job);
// Whether the job is being stopped only for its time limit. Its steps then get no order before the
// script has ended, because they have limits too, and the script can start new ones.
bool is_out_of_time(const Job& job);

// The last `count` attempt IDs of the job belong to no attempt that has run in this cluster.
void skip_attempt_ids(const Tables& tables, Job& job, uint32_t count);
// The job has just been given hosts.
void begin_attempt(ApplyContext& context, Job& job);
// Call after a requeue or a preemption. Slurm treats these as a new submission, so a job from a
// Slurm command then waits behind all existing jobs of its priority, unless it is expedited.
// So does any job after a requeue that a user has requested.
void lose_place(const Tables& tables, Job& job, bool on_request);
// What a step takes over from its job's attempt.
void inherit_attempt(const Job& job, Job& step);
// Clears the fields that describe the current attempt.
void clear_attempt(Job& job);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_ATTEMPT_LOG_H_
