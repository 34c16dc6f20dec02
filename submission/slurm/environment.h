// The variables and resource limits that sbatch, srun and salloc pass on. PURE.
#ifndef XCE_SUBMISSION_SLURM_ENVIRONMENT_H_
#define XCE_SUBMISSION_SLURM_ENVIRONMENT_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "submission/slurm/options.h"

namespace xce::slurm {

// Puts KEY=VALUE into the list, once. `replace`: instead of an older value. It searches the list,
// so use cli::VariableList for any number of variables that a user chooses.
void put_variable(const std::string& entry, std::vector<std::string>* to, bool replace = true);

// Whether a value of --export passes on the whole environment.
bool exports_all(const std::string& choice);

// The part of `environment` that --export asks for: "ALL", "NONE", "NIL", "ALL,A=1", "A,B='1,2'".
// SLURM_ variables are always passed on, except that a new job does not get those which describe the
// job that submits it. A choice that a step has inherited from its job changes no variable.
std::vector<std::string> select_variables(const std::string& choice,
                                          const std::vector<std::string>& environment,
                                          bool for_step, bool is_inherited = false);

// The part of `limits` (resource_limits.h) that --propagate asks for.
absl::StatusOr<std::string> select_limits(const Given& given, const std::string& limits);

}  // namespace xce::slurm

#endif  // XCE_SUBMISSION_SLURM_ENVIRONMENT_H_
