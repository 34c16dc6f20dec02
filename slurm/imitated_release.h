// Finds the release of Slurm that a command imitates. I/O; main thread.
#ifndef XCE_SLURM_IMITATED_RELEASE_H_
#define XCE_SLURM_IMITATED_RELEASE_H_

#include <optional>

#include "absl/status/statusor.h"
#include "frontend/session/session.h"
#include "submission/slurm/release.h"

namespace xce::slurm {

// XCE_SLURM_RELEASE, unless it is unset or empty. InvalidArgument names the variable.
absl::StatusOr<std::optional<Release>> release_of_variable();

// XCE_SLURM_RELEASE, or else the cluster's setting, or else 22.05. It costs no request.
absl::StatusOr<Release> imitated_release(cli::Session& session);

// Prints "slurm 22.05.8", and returns the exit code. Waits at most a second for the cluster.
int print_version();

}  // namespace xce::slurm

#endif  // XCE_SLURM_IMITATED_RELEASE_H_
