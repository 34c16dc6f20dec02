// A step inherits its job's CPUs per task, unless mpirun starts it. PURE.
#ifndef XCE_SUBMISSION_SLURM_INHERITED_CPUS_H_
#define XCE_SUBMISSION_SLURM_INHERITED_CPUS_H_

#include <string>
#include <vector>

#include "submission/layout/request.h"

namespace xce::slurm {

// Adds the variables that exempt mpirun's step to the environment of a new job. mpirun starts one
// helper per host with srun. If that step took only the CPUs of one task, all the host's ranks
// would share them.
void add_mpirun_options(const layout::Request& request, std::vector<std::string>* environment);

// Gives a step the job's --cpus-per-task, unless `typed` sets the CPUs.
void inherit_cpus_per_task(const std::vector<std::string>& environment,
                           const layout::Request& typed, layout::Request* all);

}  // namespace xce::slurm

#endif  // XCE_SUBMISSION_SLURM_INHERITED_CPUS_H_
