// Attempts that held hosts when a restored backup was taken (AttemptLog::restored_ms). The lost
// cluster may have seen such an attempt end, and may have run the job again. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_RESTORED_ATTEMPTS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_RESTORED_ATTEMPTS_H_

#include <algorithm>
#include <cstdint>

#include "controller/state/tables/tables.h"

namespace xce::state {

inline bool is_restored(const Job& job) { return job.attempts->restored_ms != 0; }

// Whether the lost cluster may have seen the script of a LOST attempt complete. It has not if the
// shepherd has stopped the script, as when its lease expired during the outage.
inline bool may_have_completed(const Job& job) {
  return is_restored(job) && job.attempts->stopping_ms == 0;
}

// The AttemptLog::restored_ms of an attempt that is known to have ended before the restore. No step
// of the clock or correction of the attempt's times puts its end after this.
inline constexpr int64_t kEndedBeforeRestoreMs = int64_t{1} << 42;

// Whether the lost cluster may have started a successor of the attempt, which ends like this. It has
// not if the script was still running at the restore.
inline bool may_have_run_again(const Job& job, JobState outcome, int64_t end_ms) {
  return is_restored(job) && (outcome == JobState::kLost || end_ms <= job.attempts->restored_ms);
}

// Whether a restore has skipped this job ID. Only a lost cluster can have issued it.
inline bool was_skipped(const Lineage& lineage, JobId id) {
  const auto& bounds = lineage.skipped_ids;
  return (std::upper_bound(bounds.begin(), bounds.end(), id) - bounds.begin()) % 2 == 1;
}

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_RESTORED_ATTEMPTS_H_
