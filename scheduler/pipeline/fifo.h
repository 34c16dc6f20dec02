// A bounded first-in first-out channel between two stages of the pipeline. Any thread. Header only.
#ifndef XCE_SCHEDULER_PIPELINE_FIFO_H_
#define XCE_SCHEDULER_PIPELINE_FIFO_H_

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <mutex>
#include <optional>
#include <utility>

namespace xce::sched {

template <typename T>
class Fifo {
 public:
  // `on_room` is called when a full channel has room again.
  Fifo(size_t capacity, std::function<void()> on_room)
      : capacity_(capacity), on_room_(std::move(on_room)) {}

  // Takes the item, unless there is no room.
  bool try_put(T* item) {
    std::lock_guard<std::mutex> lock(mutex_);
    if (closed_ || items_.size() >= capacity_) return false;
    items_.push_back(std::move(*item));
    changed_.notify_all();
    return true;
  }

  // The oldest item; nothing when there is none for that long, after a poke, or when closed and
  // empty.
  std::optional<T> get(std::chrono::milliseconds timeout) {
    std::unique_lock<std::mutex> lock(mutex_);
    changed_.wait_for(lock, timeout, [this] { return closed_ || poked_ || !items_.empty(); });
    poked_ = false;
    if (items_.empty()) return std::nullopt;
    std::optional<T> item(std::move(items_.front()));
    items_.pop_front();
    const bool was_full = items_.size() + 1 == capacity_;
    lock.unlock();
    if (was_full) on_room_();
    return item;
  }

  // Ends the present or next get() early.
  void poke() {
    std::lock_guard<std::mutex> lock(mutex_);
    poked_ = true;
    changed_.notify_all();
  }

  // Ends every wait. What is queued can still be got.
  void close() {
    std::lock_guard<std::mutex> lock(mutex_);
    closed_ = true;
    changed_.notify_all();
  }

  bool closed() const {
    std::lock_guard<std::mutex> lock(mutex_);
    return closed_;
  }

  size_t size() const {
    std::lock_guard<std::mutex> lock(mutex_);
    return items_.size();
  }

 private:
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<T> items_;
  const size_t capacity_;
  const std::function<void()> on_room_;
  bool closed_ = false;
  bool poked_ = false;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_PIPELINE_FIFO_H_
