// Takes and restores backups with the real code, on simulated disks.
#ifndef XCE_E2E_SIM_FAULT_SIM_DISASTERS_BACKUPS_H_
#define XCE_E2E_SIM_FAULT_SIM_DISASTERS_BACKUPS_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "controller/backup_contents.h"
#include "controller/consensus/options.h"
#include "controller/state/state.h"
#include "e2e/sim/fault_sim/disk.h"
#include "e2e/sim/fault_sim/os/user_client.h"

namespace xce::sim::disasters {

// The file that `xce cluster backup` would write, or nothing if the cluster does not deliver it.
std::optional<std::string> download_backup(UserClient& administrator);

struct RestoreRequest {
  std::string file;  // its content
  bool keep_pending = false, accept_loss = false;
};

struct RestoredStates {
  std::unique_ptr<state::State> saved, restored;
};

// What `xce_controller --restore` reads.
absl::StatusOr<BackupContents> read_from_memory(const std::string& file, bool accept_loss);

// Does the rest of what it does, apart from the history. Call it inside a simulated process, which
// provides the clock and the random numbers.
absl::StatusOr<RestoredStates> restore_backup(BackupContents backup, bool keep_pending,
                                              const consensus::Options& options, Disk* disk);

}  // namespace xce::sim::disasters

#endif  // XCE_E2E_SIM_FAULT_SIM_DISASTERS_BACKUPS_H_
