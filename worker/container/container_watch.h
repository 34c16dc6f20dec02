// Tracks whether this host has the container runtime, for the worker to report.
#ifndef XCE_WORKER_CONTAINER_CONTAINER_WATCH_H_
#define XCE_WORKER_CONTAINER_CONTAINER_WATCH_H_

#include <atomic>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

namespace xce::worker {

class ContainerRuntimeWatch {
 public:
  // Looks for the runtime once. `runtime` is the container_runtime setting.
  explicit ContainerRuntimeWatch(std::string runtime);
  ~ContainerRuntimeWatch() { stop(); }

  // False also if that is unknown, because a file server does not answer. Threads: any.
  bool is_missing() const { return missing_; }

  // Polls on a thread of its own, which calls `on_change` after is_missing() has changed.
  void start(std::function<void()> on_change);
  void stop();

 private:
  bool search();
  void run(const std::function<void()>& on_change);

  const std::string runtime_;
  const std::shared_ptr<std::atomic<bool>> searching_ = std::make_shared<std::atomic<bool>>(false);
  std::atomic<bool> missing_{false};
  std::mutex mutex_;
  std::condition_variable stop_requested_;
  bool stopping_ = false;
  std::thread thread_;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_CONTAINER_CONTAINER_WATCH_H_
