// Restores the state from a backup. PURE.
//
// Between the backup and now the old cluster went on: it gave out job ids and attempt numbers,
// answered writes, dispatched jobs. Nothing of that is known here, and the workers and clients that
// saw it are still there. So that no work is done twice and no old word is taken for a new one:
//
//   waiting jobs     are held, unless it is known that nothing ran since: they may have run
//   waiting steps    end as lost in the same case, because a hold does not stop a step
//   jobs on a host   continue where they still run, and are reported lost where they do not; none
//                    that may have run since restarts automatically (restored_attempts.h)
//   numbers          (job ids, the scheduler's epochs, log indexes) continue above what the old
//                    cluster, or an earlier restore of it, can have used
//   sessions         are forgotten, and clients from before are too old to be new: a write that
//                    they send again gets OUTCOME_UNKNOWN
//   submit keys      stay: the same key is still the same job
#ifndef XCE_CONTROLLER_STATE_RESTORE_H_
#define XCE_CONTROLLER_STATE_RESTORE_H_

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "controller/state/state.h"
#include "controller/state/tables/bounds.h"

namespace xce::state {

inline constexpr uint64_t kRestoreIndexes = uint64_t{1} << 40;
inline constexpr uint64_t kRestoreEpochs = 1000;

struct RestoreOptions {
  Index index = 0;           // of the restored cluster's first entry: see restored_index()
  bool hold_waiting = true;  // false: it is known that no job has started since the backup
  std::string when;          // of the backup, in words, for the jobs' reasons
  int64_t now_ms = 0;        // the time of the restore; 0: that of the backup's last entry
  uint64_t backup_cluster_id = 0;  // in the backup file, whose state names none before 0.6
  bool small_job_ids = false;      // the job IDs that are skipped do not depend on the backup's age
};

// An index above those of the backup's cluster and of all earlier restores of it.
Index restored_index(Index backup_index, int64_t now_ms);

// DataLoss: the parts of the old state do not fit together.
absl::StatusOr<std::unique_ptr<State>> restore(const State& old, const RestoreOptions& how);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_RESTORE_H_
