// Steps with a range of hosts, as in -N 1-4. Their layout depends on the CPUs that are free when they
// start, so they wait in srun instead of the controllers. I/O; main thread.
#ifndef XCE_SLURM_SUBMIT_HOST_RANGE_H_
#define XCE_SLURM_SUBMIT_HOST_RANGE_H_

#include <functional>

#include "absl/status/statusor.h"
#include "frontend/launch/tasks.h"
#include "frontend/session/session.h"
#include "slurm/submit/heterogeneous_steps.h"

namespace xce::slurm {

// Like cli::run_tasks. While the controllers refuse a step that has Step::never_waits, it places
// `part` again on the CPUs that they name.
absl::StatusOr<int> run_on_free_cpus(cli::Session& session, SrunPart part, cli::TaskRun tasks,
                                     const std::function<void(const cli::TaskEnd&)>& each);

}  // namespace xce::slurm

#endif  // XCE_SLURM_SUBMIT_HOST_RANGE_H_
