// An attempt has an ID and a number. PURE.
//
// The ID, Job::attempt, is the fencing token between daemons. It rises with every placement, also
// if the launch then fails, and skips ahead in a restore. The number counts only the attempts that
// may have run. Users see it, and a job names its attempt by it in requests.
#ifndef XCE_MODEL_TYPES_ATTEMPT_NUMBERS_H_
#define XCE_MODEL_TYPES_ATTEMPT_NUMBERS_H_

#include <cstdint>

#include "model/types/job.h"

namespace xce {

// The attempt IDs that a restore skips. Before version 0.8, the numbers skipped them too.
inline constexpr uint32_t kRestoreAttempts = 1000;

// Of the job's current attempt, or of its last one if it waits; 0: it has had none.
inline uint32_t attempt_number(const Job& job) { return job.attempt - job.attempts->skipped_ids; }
// Of the attempt that the step belongs to.
inline uint32_t attempt_number(const Step& step) { return step.attempt - step.skipped_ids; }
// The XCE_ATTEMPT of a job's or a step's processes.
inline uint32_t own_attempt_number(const Job& job) {
  return job.spec.step != nullptr ? attempt_number(*job.spec.step) : attempt_number(job);
}

inline uint32_t attempt_id(const Attempt& attempt) { return attempt.number + attempt.skipped_ids; }

// Whether the job has had an attempt before its current one, or before its next one if it waits.
inline bool has_earlier_attempt(const Job& job) {
  const uint32_t current = is_waiting(job.state) ? 0 : 1;
  return job.attempt % kRestoreAttempts > current || job.starts > current ||
         !job.attempts->earlier.empty();
}

}  // namespace xce

#endif  // XCE_MODEL_TYPES_ATTEMPT_NUMBERS_H_
