// Sums of CPU time. Workers before 0.6 report only the total, so the two parts of a Usage can add
// up to less than its cpu_ms. PURE.
#ifndef XCE_MODEL_TYPES_CPU_TIME_H_
#define XCE_MODEL_TYPES_CPU_TIME_H_

#include <algorithm>
#include <cstdint>

#include "model/types/job.h"

namespace xce {

inline void add_cpu_time(const Usage& more, Usage* to) {
  to->cpu_ms += more.cpu_ms;
  to->user_cpu_ms += more.user_cpu_ms;
  to->system_cpu_ms += more.system_cpu_ms;
}

// Stops at 0.
inline void subtract_cpu_time(const Usage& less, Usage* from) {
  from->cpu_ms -= std::min(from->cpu_ms, less.cpu_ms);
  from->user_cpu_ms -= std::min(from->user_cpu_ms, less.user_cpu_ms);
  from->system_cpu_ms -= std::min(from->system_cpu_ms, less.system_cpu_ms);
}

// The user time for output in which the parts must add up. It includes time of an unknown kind.
inline uint64_t non_system_cpu_ms(const Usage& usage) {
  return usage.cpu_ms - std::min(usage.cpu_ms, usage.system_cpu_ms);
}

}  // namespace xce

#endif  // XCE_MODEL_TYPES_CPU_TIME_H_
