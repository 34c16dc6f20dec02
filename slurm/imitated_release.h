// Finds the release of Slurm that a command imitates. I/O; main thread.
#ifndef XCE_SLURM_IMITATED_RELEASE_H_
#define XCE_SLURM_IMITATED_RELEASE_H_

#include "absl/status/statusor.h"
#include "frontend/session/session.h"
#include "libxce/submit/slurm/release.h"

namespace xce::slurm {

// XCE_SLURM_RELEASE, or else the cluster's setting, or else 22.05.
absl::StatusOr<Release> imitated_release(cli::Session& session);

}  // namespace xce::slurm

#endif  // XCE_SLURM_IMITATED_RELEASE_H_
