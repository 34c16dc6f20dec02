// What srun learns from the cluster about a step, beyond its job. I/O; main thread.
#ifndef XCE_SLURM_STEP_CONTEXT_H_
#define XCE_SLURM_STEP_CONTEXT_H_

#include "absl/status/status.h"
#include "frontend/launch/tasks.h"
#include "frontend/session/session.h"
#include "submission/slurm/options.h"
#include "submission/slurm/submit.h"

namespace xce::slurm {

// Sets the previous step's last host, if the layout can depend on it.
absl::Status add_step_context(cli::Session& session, const Job& job, const Given& given,
                              Surroundings* around);

// Applies the defaults of the job's queue for --kill-on-bad-exit and --wait to placed tasks.
absl::Status apply_queue_defaults(cli::Session& session, const Job& job, const Given& given,
                                  cli::TaskRun* tasks);

}  // namespace xce::slurm

#endif  // XCE_SLURM_STEP_CONTEXT_H_
