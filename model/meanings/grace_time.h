// Slurm's GraceTime is a queue's grace period, until the queue gets a notice of preemption. From
// then on it is that notice, as in Slurm. A client can also set Queue::grace_time_is_notice. PURE.
#ifndef XCE_MODEL_MEANINGS_GRACE_TIME_H_
#define XCE_MODEL_MEANINGS_GRACE_TIME_H_

#include <cstdint>
#include <utility>

#include "model/types/command.h"

namespace xce {

inline bool grace_time_is_grace_period(const Queue& queue) {
  return !queue.grace_time_is_notice && queue.preempt_notice_s == 0;
}

// The value that Slurm's commands show.
inline uint32_t grace_time_s(const Queue& queue) {
  return grace_time_is_grace_period(queue) ? queue.grace_s : queue.preempt_notice_s;
}

// For a change whose GraceTime, if it has one, was read as the grace period.
inline void take_grace_time_as_notice(Queue* given, uint32_t* mask) {
  given->grace_time_is_notice = true;
  if ((*mask & bit_of(QueueChange::grace_s)) == 0) return;
  given->preempt_notice_s = std::exchange(given->grace_s, 0);
  *mask = (*mask & ~bit_of(QueueChange::grace_s)) | bit_of(QueueChange::preempt_notice_s);
}

// Queue::grace_time_is_notice after a change. `mask` is 0 if the whole record is replaced.
inline bool grace_time_becomes_notice(const Queue& old, const Queue& changed, uint32_t mask) {
  // GraceTime=0 changes no value.
  const bool names_only_notice = (mask & bit_of(QueueChange::preempt_notice_s)) != 0 &&
                                 (mask & bit_of(QueueChange::grace_s)) == 0;
  return old.grace_time_is_notice || names_only_notice ||
         changed.preempt_notice_s != old.preempt_notice_s;
}

}  // namespace xce

#endif  // XCE_MODEL_MEANINGS_GRACE_TIME_H_
