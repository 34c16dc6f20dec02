// One turn of a poll(2) loop. What to wait for is said anew in each turn, so that nothing has to be
// taken back. For one thread.
#ifndef XCE_MODEL_STREAM_TURN_H_
#define XCE_MODEL_STREAM_TURN_H_

#include <poll.h>
#include <time.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

namespace xce::stream {

// Milliseconds of a clock that never goes back: of all times here.
inline int64_t steady_ms() {
  timespec now{};
  clock_gettime(CLOCK_MONOTONIC, &now);
  return static_cast<int64_t>(now.tv_sec) * 1000 + now.tv_nsec / 1000000;
}

class Turn {
 public:
  // Calls `ready` once when poll(2) reports one of `events`, an error or a hang-up. A negative fd is
  // passed over.
  void add(int fd, short events, std::function<void()> ready) {
    if (fd < 0) return;
    fds_.push_back({fd, events, 0});
    ready_.push_back(std::move(ready));
  }
  // Ends the wait at that time at the latest.
  void until(int64_t steady_ms) { until_ms_ = std::min(until_ms_, steady_ms); }

  void run() {
    const int64_t left =
        until_ms_ == INT64_MAX ? -1 : std::clamp<int64_t>(until_ms_ - steady_ms(), 0, 1000000);
    if (poll(fds_.data(), fds_.size(), static_cast<int>(left)) <= 0) return;
    for (size_t i = 0; i < fds_.size(); ++i)
      if (fds_[i].revents != 0) ready_[i]();
  }

 private:
  std::vector<pollfd> fds_;
  std::vector<std::function<void()>> ready_;
  int64_t until_ms_ = INT64_MAX;
};

}  // namespace xce::stream

#endif  // XCE_MODEL_STREAM_TURN_H_
