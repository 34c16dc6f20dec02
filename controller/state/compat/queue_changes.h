// The bits of QueueControl::mask that each release knows. PURE.
#ifndef XCE_CONTROLLER_STATE_COMPAT_QUEUE_CHANGES_H_
#define XCE_CONTROLLER_STATE_COMPAT_QUEUE_CHANGES_H_

#include <cstdint>

#include "model/types/command.h"

namespace xce::state {

constexpr uint64_t queue_changes_before(QueueChange first) { return bit_of(first) - 1; }

// `version` is a ClusterVersion.
constexpr uint64_t queue_changes_at(uint16_t version) {
  if (version < 3) return queue_changes_before(QueueChange::hosts);
  if (version < 4) return queue_changes_before(QueueChange::denied_accounts);
  if (version < 5) return queue_changes_before(QueueChange::idle_gpu_warn_s);
  if (version < 6) return queue_changes_before(QueueChange::kill_on_bad_exit);
  if (version < 7) return queue_changes_before(QueueChange::preempt_notice_s);
  if (version < 8) return queue_changes_before(QueueChange::soft_memory);
  return kAllChanges<QueueChange>;
}

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_COMPAT_QUEUE_CHANGES_H_
