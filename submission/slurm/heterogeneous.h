// Turns the options of several parts into one job (model/fit/parts.h). Only submission_of() calls
// it, and it calls that for each part.
#ifndef XCE_SUBMISSION_SLURM_HETEROGENEOUS_H_
#define XCE_SUBMISSION_SLURM_HETEROGENEOUS_H_

#include "absl/status/statusor.h"
#include "submission/slurm/submit.h"

namespace xce::slurm {

// A part gets a fixed number of hosts: the fewest that --nodes allows and that can hold its tasks
// when they are divided evenly. Without Surroundings::hosts, it is the fewest that its options allow.
absl::StatusOr<Submission> heterogeneous_submission_of(const Given& given,
                                                       const Surroundings& around, Program program,
                                                       Why* refused);

}  // namespace xce::slurm

#endif  // XCE_SUBMISSION_SLURM_HETEROGENEOUS_H_
