// Requests that are most likely mistakes. Every client's submission passes these checks, so no
// client needs its own. All are for rule::kRefusedMistakes. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_MISTAKES_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_MISTAKES_H_

#include "model/types/command.h"

namespace xce::state {

struct Tables;

// Expands "~/" at the start of the job's paths, and refuses a path that only a shell would expand.
// `before` is null for a new job. Otherwise only the paths that differ from it are checked.
Result settle_paths(const JobSpec* before, JobSpec& spec);

// Slurm ignores the case of the names of accounts and QOS. Gives a job from Slurm's commands the
// stored spelling.
void respell_names(const Tables& tables, JobSpec& spec);

// Slurm's commands show each part of a heterogeneous job as a job. Makes a job from these commands
// that depends on a part depend on its whole job.
void await_whole_jobs(const Tables& tables, JobSpec& spec);

// Refuses a job that the hosts of its queue could never run, or that excludes an unknown host. It
// accepts a job with wait_for_hosts, and any job while the cluster has no hosts, unless the job has
// must_fit. `before` is as above: a change is checked only if it concerns hosts.
Result check_against_hosts(const Tables& tables, const JobSpec* before, const JobSpec& spec);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_MISTAKES_H_
