// Copies what estimates need from the shared view. Any thread but its owner.
#ifndef XCE_SCHEDULER_PIPELINE_READ_OUTLOOK_H_
#define XCE_SCHEDULER_PIPELINE_READ_OUTLOOK_H_

#include <optional>
#include <utility>

#include "scheduler/pipeline/shared_view.h"
#include "scheduler/policy/explain/outlook.h"

namespace xce::sched {

inline Outlook read_outlook(SharedView* shared, int64_t now_ms, const EstimateLimits& limits,
                            JobId also = 0) {
  std::optional<Outlook> outlook;
  shared->read_in_slices([&] {
    if (!outlook) outlook.emplace(shared->view, now_ms, limits, also);
    return outlook->read(shared->view);
  });
  return *std::move(outlook);
}

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_PIPELINE_READ_OUTLOOK_H_
