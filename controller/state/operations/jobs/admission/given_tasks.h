// Whether a job with --tasks-per-node keeps its number of tasks when its number of hosts changes. A
// number that the user gave stays, and one that the hosts implied follows them. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_GIVEN_TASKS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_GIVEN_TASKS_H_

#include "model/types/command.h"

namespace xce::state {

struct Tables;

// Sets JobOptions::tasks_given of a new job, before admission derives its tasks.
void note_given_tasks(const Tables& tables, JobSpec& spec);

// `spec` is the request of `job` with the changes of `control`.
void settle_changed_tasks(const Tables& tables, const Job& job, const JobControl& control,
                          JobSpec& spec);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_GIVEN_TASKS_H_
