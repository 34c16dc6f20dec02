// The container options that the pyxis plugin adds to sbatch, srun and salloc. PURE.
#ifndef XCE_SUBMISSION_SLURM_CONTAINER_H_
#define XCE_SUBMISSION_SLURM_CONTAINER_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "model/types/job.h"
#include "submission/slurm/options.h"

namespace xce::slurm {

std::vector<Option> container_options();

// Sets the container options of a job or step. Relative paths are resolved against `dir`.
// The PYXIS_CONTAINER_* variables in `environment` supply the options that are not given.
// InvalidArgument: a value is malformed, or there is no image or name.
absl::Status read_container(const Given& given, const std::vector<std::string>& environment,
                            const std::string& dir, JobOptions* to);

}  // namespace xce::slurm

#endif  // XCE_SUBMISSION_SLURM_CONTAINER_H_
