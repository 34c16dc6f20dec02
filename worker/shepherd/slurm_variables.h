// What programs written for Slurm find in their environment about where they run. What was asked
// for is told by who submits them. PURE.
#ifndef XCE_WORKER_SHEPHERD_SLURM_VARIABLES_H_
#define XCE_WORKER_SHEPHERD_SLURM_VARIABLES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "worker/common/job_files.h"

namespace xce::worker {

// Sets these variables in `env`, where those of the job may stand from within which this one was
// submitted. A step keeps what only its job knows. In a heterogeneous job they describe the part on
// this host, and each part also has variables of its own.
void tell_slurm(const ShepherdSpec& spec, std::vector<std::string>* env);

// Sets SLURM_JOB_START_TIME and SLURM_JOB_END_TIME of a job that starts at the Unix time `start_s`.
// A step gets them from srun.
void set_slurm_times(const Job& job, int64_t start_s, std::vector<std::string>* env);

}  // namespace xce::worker

#endif  // XCE_WORKER_SHEPHERD_SLURM_VARIABLES_H_
