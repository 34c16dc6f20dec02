// Detects that the supervisor's thread is stuck, as it is when the worker's disk hangs. Such a worker
// can neither start, stop nor report a job, so it must not look healthy to the controllers.
// PURE; not thread safe.
#ifndef XCE_WORKER_LIFECYCLE_STALL_WATCH_H_
#define XCE_WORKER_LIFECYCLE_STALL_WATCH_H_

#include <algorithm>
#include <cstdint>

namespace xce::worker {

enum class Stall : uint8_t {
  kNone,
  kFault,   // the worker reports a fault, so that the host gets no new jobs
  kSilent,  // it sends nothing, so that the controllers treat the host as lost
};

class StallWatch {
 public:
  struct Limits {
    int64_t fault_ms = 10'000;
    int64_t silent_ms = 20'000;
  };

  explicit StallWatch(Limits limits) : limits_(limits) {}

  // `progress` changes whenever the supervisor has done something, which an idle one does every
  // second.
  Stall look(uint64_t progress, int64_t now_ms) {
    // During a long gap, the whole process may have been frozen.
    stuck_ms_ += std::min(now_ms - looked_ms_, limits_.fault_ms / 2);
    if (progress != progress_) stuck_ms_ = 0;
    progress_ = progress;
    looked_ms_ = now_ms;
    if (stuck_ms_ >= limits_.silent_ms) return Stall::kSilent;
    return stuck_ms_ >= limits_.fault_ms ? Stall::kFault : Stall::kNone;
  }

 private:
  const Limits limits_;
  uint64_t progress_ = UINT64_MAX;
  int64_t looked_ms_ = 0, stuck_ms_ = 0;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_LIFECYCLE_STALL_WATCH_H_
