// Slurm's GraceTime is a queue's notice of preemption. Up to 0.6 it was the grace period, and it
// remains so for a queue until one of the two is changed. PURE.
#ifndef XCE_MODEL_MEANINGS_GRACE_TIME_H_
#define XCE_MODEL_MEANINGS_GRACE_TIME_H_

#include <cstdint>

#include "model/types/command.h"

namespace xce {

inline bool grace_time_is_grace_period(const Queue& queue) {
  return !queue.grace_time_is_notice && queue.preempt_notice_s == 0;
}

// The value that Slurm's commands show.
inline uint32_t grace_time_s(const Queue& queue) {
  return grace_time_is_grace_period(queue) ? queue.grace_s : queue.preempt_notice_s;
}

// Queue::grace_time_is_notice after a change. `mask` is 0 if the whole record is replaced.
inline bool grace_time_becomes_notice(const Queue& old, const Queue& changed, uint32_t mask) {
  // GraceTime=0 changes no value.
  const bool names_only_notice = (mask & bit_of(QueueChange::preempt_notice_s)) != 0 &&
                                 (mask & bit_of(QueueChange::grace_s)) == 0;
  return old.grace_time_is_notice || names_only_notice || changed.grace_s != old.grace_s ||
         changed.preempt_notice_s != old.preempt_notice_s;
}

}  // namespace xce

#endif  // XCE_MODEL_MEANINGS_GRACE_TIME_H_
