// The KEY=VALUE words of scontrol's commands for reservations. Reads the time zone.
#ifndef XCE_SLURM_COMMANDS_RESERVATION_SETTINGS_H_
#define XCE_SLURM_COMMANDS_RESERVATION_SETTINGS_H_

#include <cstdint>
#include <vector>

#include "absl/status/statusor.h"
#include "frontend/text/slurm_settings.h"
#include "model/types/host.h"

namespace xce::slurm {

// Applies the settings, which may use += and -=, to a result of read_reservations(), or to a new
// reservation that starts and ends now. An error's message begins with the setting.
absl::StatusOr<Reservation> with_settings(Reservation reservation,
                                          const std::vector<cli::Setting>& settings,
                                          int64_t now_ms);

}  // namespace xce::slurm

#endif  // XCE_SLURM_COMMANDS_RESERVATION_SETTINGS_H_
