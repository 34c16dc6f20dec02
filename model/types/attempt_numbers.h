// Attempt numbers skip ahead in a restore, so they do not count a job's attempts. PURE.
#ifndef XCE_MODEL_TYPES_ATTEMPT_NUMBERS_H_
#define XCE_MODEL_TYPES_ATTEMPT_NUMBERS_H_

#include <cstdint>

#include "model/types/job.h"

namespace xce {

// The attempt numbers that a restore skips.
inline constexpr uint32_t kRestoreAttempts = 1000;

// Whether the job has had an attempt before its current one, or before its next one if it waits.
inline bool has_earlier_attempt(const Job& job) {
  const uint32_t current = is_waiting(job.state) ? 0 : 1;
  return job.attempt % kRestoreAttempts > current || job.starts > current ||
         !job.attempts->earlier.empty();
}

}  // namespace xce

#endif  // XCE_MODEL_TYPES_ATTEMPT_NUMBERS_H_
