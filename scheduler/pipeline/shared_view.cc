#include "scheduler/pipeline/shared_view.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace xce::sched {

void SharedView::run(const Task& task) {
  task();
  if (view.tracker().has_unasked()) has_questions = true;
}

void SharedView::post(Task task) {
  std::unique_lock<std::mutex> lock(mutex_);
  if (!wake_) return run(task);
  tasks_.push_back(std::move(task));
  ++posted_;
  const std::function<void()> wake = wake_;
  lock.unlock();
  wake();
}

void SharedView::call(const Task& task) {
  post([&task] { task(); });
  std::unique_lock<std::mutex> lock(mutex_);
  served_.wait(lock, [this, own = posted_] { return done_ >= own; });
}

bool SharedView::update(uint64_t since, const Task& task) {
  bool is_current = false;
  call([&] {
    is_current = since == retake;
    if (is_current) task();
  });
  return is_current;
}

void SharedView::read_in_slices(const std::function<bool()>& slice) {
  constexpr std::chrono::nanoseconds kShortest = std::chrono::milliseconds(2);
  for (bool more = true; more;) {
    call([&] {
      const auto end = std::chrono::steady_clock::now() + std::max(kShortest, last_pass_ / 4);
      while ((more = slice()) && std::chrono::steady_clock::now() < end) {
      }
    });
  }
}

void SharedView::own(std::function<void()> wake) {
  const std::lock_guard<std::mutex> lock(mutex_);
  wake_ = std::move(wake);
}

void SharedView::disown() {
  const std::lock_guard<std::mutex> lock(mutex_);
  wake_ = nullptr;
  for (const Task& task : std::exchange(tasks_, {})) run(task);
  done_ = posted_;
  served_.notify_all();
}

void SharedView::serve() {
  std::unique_lock<std::mutex> lock(mutex_);
  if (tasks_.empty()) return;
  const std::deque<Task> tasks = std::exchange(tasks_, {});
  lock.unlock();
  for (const Task& task : tasks) run(task);
  lock.lock();
  done_ += tasks.size();
  served_.notify_all();
}

void SharedView::discard() {
  const OrderSettings order = view.order();
  ++retake;
  epoch = 0;
  std::destroy_at(&view);  // its parts refer to each other, so it cannot be assigned
  new (&view) View;
  view.set_fair_share(fair_share_half_life_ms);
  view.set_order(order);
}

}  // namespace xce::sched
