// What the options of srun ask for inside a job. Values alone.
#ifndef XCE_SLURM_SUBMIT_STEPS_H_
#define XCE_SLURM_SUBMIT_STEPS_H_

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "frontend/launch/tasks.h"
#include "submission/slurm/options.h"
#include "submission/slurm/submit.h"

namespace xce::slurm {

// The part that does not depend on the job. InvalidArgument: an option has an invalid value.
absl::StatusOr<cli::TaskRun> tasks_of(const Given& given, const Surroundings& around);

// Adds the rest: where the tasks run in the job, with which resources and variables. Set
// TaskRun::allocation first if srun has allocated the job. Returns warnings. InvalidArgument: the
// tasks do not fit.
absl::StatusOr<std::vector<std::string>> place_in(const Job& job, const Given& given,
                                                  const Surroundings& around, cli::TaskRun* run);

// --multi-prog: the command that runs in each task what the file says of its rank:
//
//   0      ./coupler
//   1-3,5  ./ocean --part %o of %t
//   *      ./air
//
// arguments: of all programs, beside their own. InvalidArgument names a line.
absl::StatusOr<std::vector<std::string>> programs_by_rank(
    std::string_view file, const std::vector<std::string>& arguments);

}  // namespace xce::slurm

#endif  // XCE_SLURM_SUBMIT_STEPS_H_
