// A job's attempts as users see them. PURE. See docs/internals/attempts.md.
#ifndef XCE_MODEL_TYPES_ATTEMPTS_H_
#define XCE_MODEL_TYPES_ATTEMPTS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "model/types/job.h"

namespace xce {

inline constexpr size_t kMaxEarlierAttempts = 500;   // older ones remain only in the totals
inline constexpr size_t kMaxDetailedAttempts = 20;   // of those; older ones have no reason
inline constexpr size_t kMaxAttemptTextBytes = 256;  // of an attempt's hosts and reason
inline constexpr size_t kMaxCheckpointBytes = 4095;

// The record of the attempt that runs, or that the job ended with. The job must have hosts.
Attempt current_attempt(const Job& job);

// The earlier attempts that are still kept, oldest first, and then the current one, if any.
std::vector<Attempt> attempts_of(const Job& job);

// The number of runs that attempts_of() no longer lists, at least.
uint32_t omitted_attempts(const Job& job);

// The part of an interrupted attempt that a later one need not repeat: up to its last checkpoint.
uint64_t useful_ms(const Attempt& attempt);

// Time from the job's first start to the start of its current attempt that was spent waiting, or on
// work after a checkpoint. For a job without a current attempt, up to its end, or else `now_ms`.
uint64_t time_lost_ms(const Job& job, int64_t now_ms);

// The share of the time since the job's first start that was not lost, from 0 to 1. It counts up to
// the job's end, or else `now_ms`. Empty if the job never started.
std::optional<double> useful_share(const Job& job, int64_t now_ms);

// The latest time in the job's record, as `now_ms` for callers that have no clock.
int64_t last_known_ms(const Job& job);

}  // namespace xce

#endif  // XCE_MODEL_TYPES_ATTEMPTS_H_
