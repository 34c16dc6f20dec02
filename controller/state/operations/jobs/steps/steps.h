// Steps: commands that run inside the allocation of a running job, each a job of its own that names
// that job (JobSpec::step), one on each host. A step holds nothing of a host itself, so no scheduler
// need know of it. It never runs again, and ends with its job at the latest. PURE.
//
// A step shares its job's processors with all others and starts at once, or it has some for itself
// (Step::share): then it waits, PENDING, until others have given them back. All its hosts start
// together. Of those that wait the oldest that fit start first. A step can also reserve GPUs and memory
// (step_room.h), and a movable one starts on whichever hosts have room.
//
//                          no tasks are named           tasks are
//   JobSpec::cpus          what the job has there       of each task
//   Alloc::cpus            0                            that it has for itself; 0: none
//   Alloc::tasks           0                            on this host
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_STEPS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_STEPS_H_

#include "controller/state/tables/tables.h"

namespace xce::state {

inline constexpr uint32_t kMaxTasksThere = 16'384;  // of one step on one host

// Whether a worker submits the step that holds a job's ssh logins on that worker's own host.
bool is_own_ssh_step(const Identity& who, const JobSpec& spec);

// The running job that the command of `spec` is to run in, or the refusal: E_XCE_NOENT, E_XCE_PERM
// (not of who asks), E_XCE_INVALID (it does not run, or not there), E_XCE_BUSY.
Result find_owner(const Tables& tables, const Command& command, const JobSpec& spec);

// Starts the step on each of its hosts, or lets it wait: jobs of consecutive ids; several are an array whose indices
// are the places of their hosts among the job's. find_owner has been asked.
Result add_steps(ApplyContext& context, const Identity& who, JobSpec spec);

// Starts those of a running job's waiting steps that find room now.
void start_steps(ApplyContext& context, const Job& job);
// The same for each job in which a step has ended during this entry. A step on thousands of hosts
// ends in thousands of reports, and each look at the waiting steps visits all hosts of the job.
void start_waiting_steps(ApplyContext& context);
// The time limit of a running job was changed: no step may go on beyond it.
void limit_steps(ApplyContext& context, const Job& job);
// Lowers the time limit of a step that has started to the time that it has run.
void end_time_of_step(const ApplyContext& context, Job& step);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_STEPS_H_
