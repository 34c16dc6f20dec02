// The pushes that a program has not handled yet, and the actions that must follow them, such as its
// disconnect handler. PURE; not thread safe.
//
// A driver always reads its connection, because replies arrive behind the pushes. So a slow handler
// cannot slow the controller down. Instead, pushes that exceed a limit are replaced by a gap, after
// which the program reads the state again. Nothing is reordered, and no action is dropped.
#ifndef XCE_LIBXCE_FAILOVER_PUSH_QUEUE_H_
#define XCE_LIBXCE_FAILOVER_PUSH_QUEUE_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <vector>

namespace xce::client {

using Words = std::vector<uint64_t>;  // one message in its flat form

struct PushLimits {
  size_t bytes = size_t{32} << 20;  // of the waiting batches, unless there is only one
  int64_t age_ms = 10'000;          // from the arrival of a batch until it is handled
  int64_t urgent_ms = 100;          // how long batches may delay an urgent action
  // Whether a batch that has begun is always finished. All its events carry the revision of its
  // end, so this lets a program resume from its last revision even after a gap.
  bool whole_batches = false;
};

class PushQueue {
 public:
  using Action = std::function<void()>;
  struct Item {
    enum class Kind { kBatch, kGap, kAction };
    Kind kind = Kind::kGap;
    uint64_t revision = 0;  // of a batch, or of the last one that a gap replaces
    Words batch = {};
    int64_t deadline_ms = INT64_MAX;  // of a batch
    Action action = nullptr;
    bool is_urgent = false;  // of an action
  };

  explicit PushQueue(const PushLimits& limits) : limits_(limits) {}

  void add_batch(Words batch, uint64_t revision, int64_t now_ms);
  void add_action(Action action);
  // Also limits the time that is left for all earlier batches to PushLimits::urgent_ms. That time
  // starts at the next take() or interrupt_batch(), so that a thread that only had to wait for a CPU
  // loses nothing.
  void add_urgent_action(Action action);
  // Drops all batches and gaps, including later ones. Actions remain.
  void stop();

  bool empty() const { return items_.empty(); }
  size_t bytes() const { return bytes_; }
  // Removes the next item. The queue must not be empty.
  Item take(int64_t now_ms);
  // Call it between the events of the batch that was taken last. If it returns true, skip the
  // remaining events: a gap for them is next, unless the queue has stopped.
  bool interrupt_batch(int64_t now_ms);

 private:
  int64_t urgent_deadline_ms(int64_t now_ms);
  Item pop();
  Item pop_as_gap(uint64_t revision);

  const PushLimits limits_;
  std::deque<Item> items_;
  size_t bytes_ = 0;
  size_t urgent_actions_ = 0;
  std::deque<int64_t> urgent_deadlines_ms_;  // of the first urgent actions, whose time has started
  uint64_t taken_revision_ = 0;
  int64_t taken_deadline_ms_ = INT64_MAX;
  bool stopped_ = false;
};

}  // namespace xce::client

#endif  // XCE_LIBXCE_FAILOVER_PUSH_QUEUE_H_
