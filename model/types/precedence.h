// How long an expedited job restarts ahead of the queue. PURE.
#ifndef XCE_MODEL_TYPES_PRECEDENCE_H_
#define XCE_MODEL_TYPES_PRECEDENCE_H_

#include <cstdint>

#include "model/types/job.h"

namespace xce {

// Whether the job has held hosts for its whole time limit since it last waited for its turn. It then
// waits like any other job. Otherwise, a job that hangs in each attempt could keep its hosts forever.
inline bool has_used_up_precedence(const Job& job) {
  const uint64_t limit_ms = uint64_t{job.spec.time_limit_s} * 1000;
  return limit_ms != 0 && job.attempts->expedited_ms >= limit_ms;
}

}  // namespace xce

#endif  // XCE_MODEL_TYPES_PRECEDENCE_H_
