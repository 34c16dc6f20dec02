#include "worker/container/container_watch.h"

#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <utility>

#include "common/base/detached.h"

namespace xce::worker {
namespace {

constexpr std::chrono::seconds kRuntimeSearchPeriod(5);
constexpr std::chrono::seconds kRuntimeSearchLimit(2);

}  // namespace

ContainerRuntimeWatch::ContainerRuntimeWatch(std::string runtime) : runtime_(std::move(runtime)) {
  missing_ = search();
}

// Returns whether the runtime is certainly missing. At most one search hangs at a time.
bool ContainerRuntimeWatch::search() {
  // What a name or a relative path refers to depends on the job, such as on its loaded modules.
  if (runtime_.empty() || runtime_.front() != '/' || *searching_) return false;
  const auto lacks_runtime = [runtime = runtime_, searching = searching_] {
    *searching = true;
    // Other errors prove nothing: a file server may refuse root what it allows the job's user.
    const bool missing = access(runtime.c_str(), F_OK) != 0 && errno == ENOENT;
    *searching = false;
    return missing;
  };
  return call_within(kRuntimeSearchLimit, lacks_runtime).value_or(false);
}

void ContainerRuntimeWatch::start(std::function<void()> on_change) {
  thread_ = std::thread([this, on_change = std::move(on_change)] { run(on_change); });
}

void ContainerRuntimeWatch::run(const std::function<void()>& on_change) {
  std::unique_lock<std::mutex> lock(mutex_);
  while (!stop_requested_.wait_for(lock, kRuntimeSearchPeriod, [this] { return stopping_; })) {
    const bool missing = search();
    if (missing_.exchange(missing) != missing) on_change();
  }
}

void ContainerRuntimeWatch::stop() {
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    stopping_ = true;
  }
  stop_requested_.notify_all();
  if (thread_.joinable()) thread_.join();
}

}  // namespace xce::worker
