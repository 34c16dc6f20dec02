// Runs a program's handlers apart from the thread that reads replies and fails over. It works
// through a PushQueue, and starts with the first item. Threads: any.
#ifndef XCE_LIBXCE_FAILOVER_HANDLER_THREAD_H_
#define XCE_LIBXCE_FAILOVER_HANDLER_THREAD_H_

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <thread>

#include "libxce/failover/driver.h"
#include "libxce/failover/push_queue.h"

namespace xce::client {

// Starts a thread that takes no signals, because they belong to the program.
std::thread start_library_thread(const char* name, std::function<void()> main);

// Whether a call replaces its connection's subscription.
bool changes_subscription(Driver::Call* call);

class HandlerThread {
 public:
  // `after_gap` runs on the thread, after `push` has handled a gap that the queue made.
  HandlerThread(const PushLimits& limits, Driver::HandlePush push, std::function<void()> after_gap);
  ~HandlerThread() { join(); }
  HandlerThread(const HandlerThread&) = delete;
  HandlerThread& operator=(const HandlerThread&) = delete;

  // See PushQueue.
  void add_batch(Words batch, uint64_t revision);
  void add_urgent_action(PushQueue::Action action);
  // The thread ends after the remaining actions. Nothing may be added afterwards.
  void stop();
  // Whether the caller is this thread.
  bool is_current() const;

  // Only these two wait for the handlers, so a handler must not call them.
  void await_pushes();  // see Driver
  void join();          // stops, and waits for the remaining actions

 private:
  void wake(std::unique_lock<std::mutex> lock);
  void run();
  void handle(const PushQueue::Item& item);

  const Driver::HandlePush push_;
  const std::function<void()> after_gap_;

  std::mutex mutex_;  // guards the rest
  std::condition_variable changed_;
  PushQueue queue_;
  std::thread thread_;
  bool stopped_ = false;
};

}  // namespace xce::client

#endif  // XCE_LIBXCE_FAILOVER_HANDLER_THREAD_H_
