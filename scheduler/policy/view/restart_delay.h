// The back-off of a job that is preempted again and again. Its own start can be what makes it a
// victim: it may take the last license of one waiting job, so that another one claims its host.
#ifndef XCE_SCHEDULER_POLICY_VIEW_RESTART_DELAY_H_
#define XCE_SCHEDULER_POLICY_VIEW_RESTART_DELAY_H_

#include <algorithm>
#include <cstdint>
#include <vector>

#include "model/types/job.h"

namespace xce::sched {

// Whether an attempt that was preempted after this time has achieved nothing.
inline bool is_in_vain(int64_t run_ms) { return run_ms < 30'000; }

// The number of such attempts at the end of the list.
inline uint8_t vain_preemptions(const std::vector<Attempt>& earlier) {
  const auto last_useful = std::find_if(earlier.rbegin(), earlier.rend(), [](const Attempt& each) {
    return each.stop != StopCause::kPreempted ||
           (each.start_ms != 0 && !is_in_vain(each.end_ms - each.start_ms));
  });
  return static_cast<uint8_t>(std::min<int64_t>(last_useful - earlier.rbegin(), UINT8_MAX));
}

// The earliest time for the next start after that many, or 0 for now. It depends only on the job's
// record, so that a standby scheduler agrees.
inline int64_t restart_time_ms(int64_t in_vain, int64_t end_ms, int64_t now_ms) {
  constexpr int64_t kFirstDelayMs = 1000, kWithoutDelay = 2, kMostDoublings = 6;
  if (in_vain <= kWithoutDelay) return 0;
  const int64_t delay_ms = kFirstDelayMs << std::min(in_vain - kWithoutDelay - 1, kMostDoublings);
  const int64_t time_ms = std::min(end_ms, now_ms) + delay_ms;
  return time_ms > now_ms ? time_ms : 0;
}

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_VIEW_RESTART_DELAY_H_
