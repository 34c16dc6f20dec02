// The time and the CPUs of a job that an administrator has suspended. PURE.
// See "Pauses" in docs/internals/attempts.md.
#ifndef XCE_MODEL_TYPES_PAUSES_H_
#define XCE_MODEL_TYPES_PAUSES_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "model/types/job.h"

namespace xce {

inline bool is_paused(const Job& job) { return job.attempts->paused_at_ms != 0; }

// The length of the current attempt's finished pauses.
inline uint32_t finished_pauses_s(const Job& job) {
  return static_cast<uint32_t>(std::min<uint64_t>(job.attempts->suspended_ms / 1000, UINT32_MAX));
}

// The length of all its pauses until its end, or else until `now_ms`.
inline int64_t paused_s(const Job& job, int64_t now_ms) {
  const int64_t until_ms = job.end_ms != 0 ? job.end_ms : now_ms;
  const int64_t open_s = is_paused(job) ? until_ms / 1000 - job.attempts->paused_at_ms / 1000 : 0;
  return finished_pauses_s(job) + std::clamp<int64_t>(open_s, 0, UINT32_MAX);
}

// The CPUs of the job's allocation number `place` that do not count as in use by this job.
inline uint32_t lent_cpus(const Job& job, size_t place) {
  const std::vector<uint32_t>& lent = job.attempts->lent_cpus;
  return place < lent.size() ? std::min(lent[place], job.allocs[place].cpus) : 0;
}

}  // namespace xce

#endif  // XCE_MODEL_TYPES_PAUSES_H_
