// Lets an array's first task name itself by its ID, which is also the array's. I/O; main thread.
#ifndef XCE_SLURM_DISPLAY_OWN_TASK_H_
#define XCE_SLURM_DISPLAY_OWN_TASK_H_

#include "absl/status/statusor.h"
#include "frontend/session/session.h"
#include "slurm/display/choice.h"
#include "submission/slurm/own_id.h"

namespace xce::slurm {

// Returns `ref.job`, or only the calling task if that is what its own ID means (own_id.h). If the
// meaning is unclear, a query covers the array, and a change covers the task and prints a warning.
absl::StatusOr<cli::JobRef> narrow_to_own_task(cli::Session& session, const StepRef& ref,
                                               IdUse use);

}  // namespace xce::slurm

#endif  // XCE_SLURM_DISPLAY_OWN_TASK_H_
