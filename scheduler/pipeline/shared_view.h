// The view, which one thread owns. Other threads hand their work on it to that thread, which does it
// between passes. While it has no owner, they do it themselves, one at a time.
#ifndef XCE_SCHEDULER_PIPELINE_SHARED_VIEW_H_
#define XCE_SCHEDULER_PIPELINE_SHARED_VIEW_H_

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>

#include "scheduler/policy/view/view.h"

namespace xce::sched {

class SharedView {
 public:
  using Task = std::function<void()>;

  // ---- Any thread but the owner. Tasks run in their order, and must not wait for anything.

  void post(Task task);
  // Waits until the task has run.
  void call(const Task& task);
  // The same, unless a retake has begun since that one. False: it has.
  bool update(uint64_t since, const Task& task);
  // Calls `slice` until it returns false, and lets passes run in between.
  void read_in_slices(const std::function<bool()>& slice);

  // ---- The owner

  // `wake` makes it call serve() soon.
  void own(std::function<void()> wake);
  void disown();
  void serve();
  // Readers get time in proportion, so that long passes do not starve them.
  void note_pass(std::chrono::nanoseconds took) { last_pass_ = took; }

  // ---- The owner, and tasks

  void reach_epoch(uint64_t reached) {
    if (reached > epoch) epoch = reached;
  }
  // Forgets everything but the scheduler's own settings.
  void discard();

  View view;
  int64_t fair_share_half_life_ms = 0;  // as set in the view

  // ---- Any thread may read these

  // Number of the newest retake of the state, which rises before the state is read. Events, gaps and
  // answers carry the number at which they came or were asked for: what is older than a retake is in
  // the state that it reads, or over.
  std::atomic<uint64_t> retake{0};
  // The view holds everything that schedulers did before this epoch began.
  std::atomic<uint64_t> epoch{0};
  // The view has wanted to know about other jobs, since a reader last cleared this.
  std::atomic<bool> has_questions{false};

 private:
  void run(const Task& task);

  std::mutex mutex_;  // guards what follows
  std::condition_variable served_;
  std::deque<Task> tasks_;
  uint64_t posted_ = 0, done_ = 0;
  std::function<void()> wake_;  // null without an owner
  std::chrono::nanoseconds last_pass_{0};
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_PIPELINE_SHARED_VIEW_H_
