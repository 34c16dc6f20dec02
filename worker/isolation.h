// Decides at start how this host isolates jobs. Each limit is tried on a scratch cgroup, so that a
// missing kernel feature is reported once, at start, instead of being dropped for every job.
#ifndef XCE_WORKER_ISOLATION_H_
#define XCE_WORKER_ISOLATION_H_

#include <string>

#include "absl/status/statusor.h"
#include "model/types/host.h"
#include "worker/agent/job_store.h"
#include "worker/options.h"

namespace xce::worker {

// Fills in the cgroup, GPU and private /tmp fields of `settings`, and logs and returns how each
// limit is enforced. `binds_cpus`: jobs are assigned particular CPUs. Returns FailedPrecondition if
// an option cannot be honoured. Call it once, from the main thread.
absl::StatusOr<Enforcement> set_up_isolation(const Options& options, bool binds_cpus,
                                             JobSettings* settings);

// One line for the log and for `systemctl status`.
std::string describe(const Enforcement& enforces);

}  // namespace xce::worker

#endif  // XCE_WORKER_ISOLATION_H_
