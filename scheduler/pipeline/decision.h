// What the allocator hands to the publisher: one command's worth of starts, evictions or reasons.
#ifndef XCE_SCHEDULER_PIPELINE_DECISION_H_
#define XCE_SCHEDULER_PIPELINE_DECISION_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <new>
#include <vector>

#include "model/types/command.h"
#include "scheduler/policy/view/view.h"

namespace xce::sched {

struct Decision {
  uint64_t epoch = 0;
  std::vector<Dispatch> dispatches;  // already started in the view
  std::vector<Eviction> evictions;   // already noted in the view; when dispatches is empty
  std::vector<PendReason> reasons;   // when both are
};

// One round of scheduling, handed from the picker to the allocator.
struct RoundRequest {
  uint64_t number = 0;
};

// The view and its lock. Held for the time of one round, one page or one batch of events; never
// over a call.
struct SharedView {
  std::mutex mutex;
  View view;
  // Number of the newest retake of the state; rises with the view locked, before the state is read.
  // Events, gaps and answers carry the number at which they came or were asked for: what is older
  // than a retake is in the state that it reads, or over.
  std::atomic<uint64_t> retake{0};
  // The view holds everything that schedulers did before this epoch began.
  std::atomic<uint64_t> epoch{0};
  int64_t fair_share_half_life_ms = 0;  // as set in the view

  // Call with the view locked.
  void reach_epoch(uint64_t reached) {
    if (reached > epoch) epoch = reached;
  }

  // Forgets everything but the scheduler's own settings. Call with the view locked.
  void discard() {
    const OrderSettings order = view.order();
    ++retake;
    epoch = 0;
    std::destroy_at(&view);  // its parts refer to each other, so it cannot be assigned
    new (&view) View;
    view.set_fair_share(fair_share_half_life_ms);
    view.set_order(order);
  }

  // Calls put() with the view locked, unless a retake has begun since that one. False: it has.
  template <typename Put>
  bool update(uint64_t since, Put put) {
    std::lock_guard<std::mutex> lock(mutex);
    if (since != retake) return false;
    put();
    return true;
  }
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_PIPELINE_DECISION_H_
