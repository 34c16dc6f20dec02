// Explains why a scheduler of an older release cannot answer a command's question. PURE.
#ifndef XCE_SLURM_DISPLAY_OLDER_SCHEDULER_H_
#define XCE_SLURM_DISPLAY_OLDER_SCHEDULER_H_

#include "absl/status/status.h"

namespace xce::slurm {

// Returns Unimplemented if the scheduler did not understand the question, and `status` otherwise.
absl::Status explain_older_scheduler(const absl::Status& status);

}  // namespace xce::slurm

#endif  // XCE_SLURM_DISPLAY_OLDER_SCHEDULER_H_
