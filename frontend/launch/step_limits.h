// Divides the resource limits that a step inherits between xce_step and its tasks. PURE.
#ifndef XCE_FRONTEND_LAUNCH_STEP_LIMITS_H_
#define XCE_FRONTEND_LAUNCH_STEP_LIMITS_H_

#include "model/types/job.h"

namespace xce::cli {

// `step` is the complete request, with the arguments of xce_step. Its resource_limits are those
// that the user did not ask for. The worker applies them to xce_step, and the tasks inherit them.
// Limits that could hinder xce_step itself move to its option --limits instead.
void move_tight_limits_to_tasks(JobSpec* step);

}  // namespace xce::cli

#endif  // XCE_FRONTEND_LAUNCH_STEP_LIMITS_H_
