// Copies what estimates and plans for pools need from the shared view, and lets rounds run between
// the slices.
#ifndef XCE_SCHEDULER_PIPELINE_READ_OUTLOOK_H_
#define XCE_SCHEDULER_PIPELINE_READ_OUTLOOK_H_

#include <chrono>
#include <cstdint>
#include <mutex>
#include <thread>

#include "scheduler/pipeline/decision.h"
#include "scheduler/policy/explain/outlook.h"

namespace xce::sched {

// Calls reader->read(view) until that returns false. `lock` holds the view's mutex.
template <typename Reader>
void read_in_slices(const SharedView& shared, std::unique_lock<std::mutex>* lock, Reader* reader) {
  constexpr auto kSlice = std::chrono::milliseconds(2);
  constexpr auto kPause = std::chrono::microseconds(200);  // the mutex is not fair
  for (auto locked = std::chrono::steady_clock::now(); reader->read(shared.view);) {
    if (std::chrono::steady_clock::now() - locked < kSlice) continue;
    lock->unlock();
    std::this_thread::sleep_for(kPause);
    lock->lock();
    locked = std::chrono::steady_clock::now();
  }
}

inline Outlook read_outlook(SharedView* shared, int64_t now_ms, const EstimateLimits& limits,
                            JobId also = 0) {
  std::unique_lock<std::mutex> lock(shared->mutex);
  Outlook outlook(shared->view, now_ms, limits, also);
  read_in_slices(*shared, &lock, &outlook);
  return outlook;
}

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_PIPELINE_READ_OUTLOOK_H_
