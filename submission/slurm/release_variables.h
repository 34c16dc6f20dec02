// The variables between a job and its steps that depend on the imitated release. PURE.
#ifndef XCE_SUBMISSION_SLURM_RELEASE_VARIABLES_H_
#define XCE_SUBMISSION_SLURM_RELEASE_VARIABLES_H_

#include <string>
#include <vector>

#include "submission/layout/request.h"

namespace xce::slurm {

// Renames and adds variables of a new job as the request's release does.
void rename_job_variables(const layout::Request& request, std::vector<std::string>* environment);

// Gives a step the job's --cpus-per-task, if its release does so and `typed` does not set the CPUs.
void inherit_cpus_per_task(const std::vector<std::string>& environment,
                           const layout::Request& typed, layout::Request* all);

}  // namespace xce::slurm

#endif  // XCE_SUBMISSION_SLURM_RELEASE_VARIABLES_H_
