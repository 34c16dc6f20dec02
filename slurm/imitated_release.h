// Finds the release of Slurm that a command reports. I/O; main thread.
#ifndef XCE_SLURM_IMITATED_RELEASE_H_
#define XCE_SLURM_IMITATED_RELEASE_H_

#include "absl/status/statusor.h"
#include "frontend/session/session.h"
#include "submission/slurm/release.h"

namespace xce::slurm {

// XCE_SLURM_RELEASE, or else the cluster's setting, or else the default. It costs no request.
// InvalidArgument names the variable.
absl::StatusOr<Release> imitated_release(cli::Session& session);

// Prints "slurm 24.11.5", and returns the exit code. Waits at most a second for the cluster.
int print_version();

}  // namespace xce::slurm

#endif  // XCE_SLURM_IMITATED_RELEASE_H_
