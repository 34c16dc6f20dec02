// The deferred launches that a join has dropped, until the host's jobs have been observed again.
//
// A restore turns STARTING into RUNNING, because the attempt may have started since the backup. Only
// this worker knows that it has not, so it may still launch the attempt. PURE.
#ifndef XCE_WORKER_LIFECYCLE_DROPPED_LAUNCHES_H_
#define XCE_WORKER_LIFECYCLE_DROPPED_LAUNCHES_H_

#include <iterator>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "worker/lifecycle/lifecycle.h"

namespace xce::worker {

class DroppedLaunches {
 public:
  // Without a lease, the lost cluster may have restarted a --requeue job elsewhere.
  void add(const std::vector<Launch>& launches, bool has_lease) {
    for (const Launch& launch : launches) jobs_[launch.key] = launch.job;
    for (auto it = jobs_.begin(); !has_lease && it != jobs_.end();)
      it = it->second.spec.requeue ? jobs_.erase(it) : std::next(it);
  }
  // Forgets the attempt. If `seen` is its restored record, returns the record that launches it.
  std::optional<Job> take_if_restored(const Job& seen) {
    auto dropped = jobs_.extract({seen.id, seen.attempt});
    // Two restores of one backup can give two attempts the same number.
    if (dropped.empty() || seen.state != JobState::kRunning || seen.attempts->restored_ms == 0 ||
        seen.placed_ms != dropped.mapped().placed_ms)
      return std::nullopt;
    dropped.mapped().modify_index = 0;  // it is an index of another log
    return std::move(dropped.mapped());
  }
  void clear() { jobs_.clear(); }

 private:
  std::map<Key, Job> jobs_;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_LIFECYCLE_DROPPED_LAUNCHES_H_
