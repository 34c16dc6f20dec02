// A mailbox between two event loops: many threads post, the thread of `loop` consumes in batches.
#ifndef XCE_CONTROLLER_CLIENT_PORT_MAILBOX_H_
#define XCE_CONTROLLER_CLIENT_PORT_MAILBOX_H_

#include <uv.h>

#include <cstdlib>
#include <functional>
#include <iterator>
#include <mutex>
#include <utility>
#include <vector>

#include "common/base/check.h"
#include "common/net/loop_waker.h"

namespace xce::service {

// Made, opened and closed on the thread of `loop`; once it is open, post() from any thread.
template <typename T>
class Mailbox {
 public:
  // Values arrive in the order in which they were posted; one call takes all that are there.
  using Consumer = std::function<void(std::vector<T>)>;

  Mailbox() = default;
  Mailbox(const Mailbox&) = delete;
  Mailbox& operator=(const Mailbox&) = delete;

  void open(uv_loop_t* loop, Consumer consumer) {
    const auto consume = [this, consumer = std::move(consumer)] {
      std::unique_lock<std::mutex> lock(mutex_);
      std::vector<T> values = std::exchange(values_, {});
      lock.unlock();
      if (!values.empty()) consumer(std::move(values));
    };
    if (waker_.open(loop, consume) != 0) abort_because("no file descriptor to wake a thread");
    waker_.wake();  // for what the constructors of this thread have posted
  }

  // Values posted from now on are dropped when the mailbox is destroyed.
  void close() { waker_.close(); }

  void post(T value) {
    std::vector<T> one;
    one.push_back(std::move(value));
    post_all(std::move(one));
  }

  void post_all(std::vector<T> values) {
    if (values.empty()) return;
    std::unique_lock<std::mutex> lock(mutex_);
    if (!values_.empty()) {  // the loop has been woken
      std::move(values.begin(), values.end(), std::back_inserter(values_));
      return;
    }
    values_ = std::move(values);
    lock.unlock();
    waker_.wake();
  }

  // How many wait. Any thread.
  size_t size() const {
    std::lock_guard<std::mutex> lock(mutex_);
    return values_.size();
  }

 private:
  mutable std::mutex mutex_;
  std::vector<T> values_;  // guarded by mutex_
  net::LoopWaker waker_;
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_CLIENT_PORT_MAILBOX_H_
