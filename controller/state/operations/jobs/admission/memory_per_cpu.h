// A queue's maximum of memory per CPU. As in Slurm, a job that asks for more keeps its memory and
// gets more CPUs, so that it pays for the CPUs that its memory leaves unusable. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_MEMORY_PER_CPU_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_MEMORY_PER_CPU_H_

#include "controller/state/tables/tables.h"

namespace xce::state {

// Raises the job's CPUs for `queue`, and those of a part with a queue of its own for that one. A
// second call changes nothing. CPUs are never lowered.
Result raise_cpus_for_memory(const Tables& tables, const Queue& queue, JobSpec& spec);

// Adds to the refusal of a job that `queue` has raised its CPUs, which the user did not ask for.
CodedText with_raised_cpus(const CodedText& refusal, const Queue& queue);

// Whether two requests are the same in all that decides their memory per CPU.
bool have_same_memory_per_cpu(const JobSpec& a, const JobSpec& b);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_MEMORY_PER_CPU_H_
