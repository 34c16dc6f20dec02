// Reads reservations for the commands that show them. I/O; main thread.
#ifndef XCE_SLURM_DISPLAY_READ_RESERVATIONS_H_
#define XCE_SLURM_DISPLAY_READ_RESERVATIONS_H_

#include <cstdint>
#include <vector>

#include "absl/status/statusor.h"
#include "frontend/session/session.h"
#include "slurm/display/rows.h"

namespace xce::slurm {

// Each has the times of its current or next occurrence, and lists its hosts even if it covers all.
absl::StatusOr<std::vector<Reservation>> read_reservations(cli::Session& session, int64_t now_ms);

// Fills Facts::reserved.
absl::Status read_reserved_hosts(cli::Session& session, const std::vector<Host>& hosts,
                                 Facts* facts);

}  // namespace xce::slurm

#endif  // XCE_SLURM_DISPLAY_READ_RESERVATIONS_H_
