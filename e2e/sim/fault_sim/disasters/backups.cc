#include "e2e/sim/fault_sim/disasters/backups.h"

#include <sys/mman.h>
#include <unistd.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "common/base/unique_fd.h"
#include "controller/backup_contents.h"
#include "controller/consensus/snapshots/backup_file.h"
#include "controller/saved_state/state_codec.h"
#include "controller/state/restore.h"
#include "libxce/client/operations.h"

namespace xce::sim::disasters {

absl::StatusOr<BackupContents> read_from_memory(const std::string& file, bool accept_loss) {
  const UniqueFd fd(memfd_create("backup", MFD_CLOEXEC));
  if (!fd || write(fd.get(), file.data(), file.size()) != static_cast<ssize_t>(file.size()))
    return absl::InternalError("cannot create a file in memory");
  return read_backup(absl::StrCat("/proc/self/fd/", fd.get()), accept_loss);
}

std::optional<std::string> download_backup(UserClient& administrator) {
  BackupPart part;
  if (client::backup(administrator.context(), {}, &part) < 0) return std::nullopt;
  std::string file;
  while (file.size() < part.total) {
    if (client::backup(administrator.context(), {part.id, file.size()}, &part) < 0)
      return std::nullopt;
    file += part.data;
  }
  return file;
}

absl::StatusOr<RestoredStates> restore_backup(BackupContents backup, bool keep_pending,
                                              const consensus::Options& options, Disk* disk) {
  RestoredStates states;
  states.saved = std::move(backup.state);
  state::RestoreOptions how;
  how.now_ms = Process::current()->wall_ns() / 1'000'000;
  how.index = state::restored_index(backup.header.index, how.now_ms);
  how.backup_cluster_id = backup.header.cluster;
  how.hold_waiting = !keep_pending;
  how.when = "an earlier time";
  ASSIGN_OR_RETURN(states.restored, state::restore(*states.saved, how));
  consensus::Founding founding;
  founding.data_dir = options.data_dir;
  founding.self = options.self;
  founding.host = options.advertise_host;
  founding.port = options.advertise_port;
  founding.index = how.index;
  founding.term = backup.term + 1;
  founding.segment_bytes = options.segment_bytes;
  RETURN_IF_ERROR(consensus::found_with_state(disk, founding, [&](const auto& write) {
    return service::save_state(*states.restored, write);
  }));
  return states;
}

}  // namespace xce::sim::disasters
