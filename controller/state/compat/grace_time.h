// In release 0.7, a queue recorded whether Slurm's GraceTime meant its notice of preemption. Nothing
// reads that now, but the replay of its logs must store the same value. PURE.
#ifndef XCE_CONTROLLER_STATE_COMPAT_GRACE_TIME_H_
#define XCE_CONTROLLER_STATE_COMPAT_GRACE_TIME_H_

#include <cstdint>

#include "model/types/command.h"

namespace xce::state {

// Queue::grace_time_is_notice after a change. `mask` is 0 if the whole record is replaced.
inline bool grace_time_becomes_notice(const Queue& old, const Queue& changed, uint32_t mask) {
  // GraceTime=0 changes no value.
  const bool names_only_notice = (mask & bit_of(QueueChange::preempt_notice_s)) != 0 &&
                                 (mask & bit_of(QueueChange::grace_s)) == 0;
  return old.grace_time_is_notice || names_only_notice ||
         changed.preempt_notice_s != old.preempt_notice_s;
}

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_COMPAT_GRACE_TIME_H_
