// Report::before_stop, which the controllers read only for attempts without Job::by_verdict. PURE.
#ifndef XCE_WORKER_LIFECYCLE_BEFORE_STOP_0_6_H_
#define XCE_WORKER_LIFECYCLE_BEFORE_STOP_0_6_H_

#include <algorithm>
#include <map>

#include "worker/lifecycle/lifecycle.h"

namespace xce::worker {

// Whether an order to stop may have reached a job's script or one of its remaining steps. After a
// restart, the worker does not know what it has ordered until it sees the controllers' records.
inline bool may_have_been_stopped(const std::map<Key, LocalJob>& jobs, Key job) {
  return std::any_of(jobs.begin(), jobs.end(), [job](const auto& item) {
    const auto& [key, local] = item;
    return (key == job || local.part_of == job) && local.phase != Phase::kEnded &&
           (local.wanted == Desired::kKill || local.modify_index == 0);
  });
}

}  // namespace xce::worker

#endif  // XCE_WORKER_LIFECYCLE_BEFORE_STOP_0_6_H_
