// Copies what estimates need from the shared view, and lets rounds run between the slices.
#ifndef XCE_SCHEDULER_PIPELINE_READ_OUTLOOK_H_
#define XCE_SCHEDULER_PIPELINE_READ_OUTLOOK_H_

#include <chrono>
#include <cstdint>
#include <mutex>
#include <thread>

#include "scheduler/pipeline/decision.h"
#include "scheduler/policy/explain/outlook.h"

namespace xce::sched {

inline Outlook read_outlook(SharedView* shared, int64_t now_ms, const EstimateLimits& limits,
                            JobId also = 0) {
  constexpr auto kSlice = std::chrono::milliseconds(2);
  constexpr auto kPause = std::chrono::microseconds(200);  // the mutex is not fair
  std::unique_lock<std::mutex> lock(shared->mutex);
  auto locked = std::chrono::steady_clock::now();
  Outlook outlook(shared->view, now_ms, limits, also);
  do {
    if (std::chrono::steady_clock::now() - locked < kSlice) continue;
    lock.unlock();
    std::this_thread::sleep_for(kPause);
    lock.lock();
    locked = std::chrono::steady_clock::now();
  } while (outlook.read(shared->view));
  return outlook;
}

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_PIPELINE_READ_OUTLOOK_H_
