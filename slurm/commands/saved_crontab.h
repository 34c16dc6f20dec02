// The copy of a user's crontab in their home directory. The cluster stores a crontab only in its
// jobs, so this keeps the text after all of them have been cancelled. I/O.
#ifndef XCE_SLURM_COMMANDS_SAVED_CRONTAB_H_
#define XCE_SLURM_COMMANDS_SAVED_CRONTAB_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace xce::slurm {

// "" if this process's user has saved none for this cluster.
absl::StatusOr<std::string> read_saved_crontab(uint64_t cluster_id);

// An empty table removes the copy. Fails if HOME is not this user's own.
absl::Status save_crontab(uint64_t cluster_id, const std::string& table);

}  // namespace xce::slurm

#endif  // XCE_SLURM_COMMANDS_SAVED_CRONTAB_H_
