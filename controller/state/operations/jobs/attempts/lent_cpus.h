// A job that is suspended as in Slurm lends its CPUs to other jobs. When it resumes, it takes back
// those that are free, and shares the others with their borrowers until these release them. A
// shared CPU counts once, so a host never has more CPUs in use than it has. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_LENT_CPUS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_LENT_CPUS_H_

#include <cstddef>

#include "controller/state/tables/tables.h"

namespace xce::state {

// Frees all CPUs of a job, unless it is a step or exclusive. Returns whether any became free.
bool lend_cpus(ApplyContext& context, Job& job);

// For a job that resumes.
void take_back_free_cpus(ApplyContext& context, Job& job);

// Releases the job's share of one host, and returns borrowed CPUs to their lenders. The caller then
// removes that host's entry from AttemptLog::lent_cpus.
void release_alloc(ApplyContext& context, const Job& job, size_t place);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_LENT_CPUS_H_
