// A row of pending tasks can have the numeric ID of only its first task. In Slurm, a change by such
// an ID applies to the whole array. In XCE it applies to that task. I/O; main thread.
#ifndef XCE_SLURM_DISPLAY_PENDING_TASKS_H_
#define XCE_SLURM_DISPLAY_PENDING_TASKS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "frontend/session/session.h"
#include "slurm/display/choice.h"

namespace xce::slurm {

// Returns one warning for each array of which `refs` name a pending task by its numeric ID, and
// omit other pending tasks. `jobs` is what `refs` resolve to.
absl::StatusOr<std::vector<std::string>> warnings_about_omitted_tasks(
    cli::Session& session, const std::vector<StepRef>& refs,
    const std::vector<cli::Resolved>& jobs);

}  // namespace xce::slurm

#endif  // XCE_SLURM_DISPLAY_PENDING_TASKS_H_
