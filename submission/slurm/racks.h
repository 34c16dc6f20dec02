// The options of sbatch, srun and salloc about racks and segments. PURE.
#ifndef XCE_SUBMISSION_SLURM_RACKS_H_
#define XCE_SUBMISSION_SLURM_RACKS_H_

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "model/types/job.h"
#include "submission/slurm/options.h"

namespace xce::slurm {

// `variables` begins the names of the command's input variables in `environment`: "SBATCH_".
// InvalidArgument: a value is malformed.
absl::Status read_rack_options(const Given& given, const std::vector<std::string>& environment,
                               std::string_view variables, JobOptions* to);

}  // namespace xce::slurm

#endif  // XCE_SUBMISSION_SLURM_RACKS_H_
