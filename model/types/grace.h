// The time from the SIGTERM of a stop to its SIGKILL. PURE.
#ifndef XCE_MODEL_TYPES_GRACE_H_
#define XCE_MODEL_TYPES_GRACE_H_

#include <cstdint>

#include "model/types/job.h"

namespace xce {

// For a job that sets none, in a queue that sets none. The same as Slurm's KillWait.
inline constexpr uint32_t kDefaultGraceS = 30;

inline uint32_t grace_period_s(const JobSpec& spec) {
  return spec.recovery->grace_s != 0 ? spec.recovery->grace_s : kDefaultGraceS;
}

}  // namespace xce

#endif  // XCE_MODEL_TYPES_GRACE_H_
