// A timer that does not take a pause of this process for silence of the others. When it goes off
// late, the loop or the whole machine stood still, and heartbeats may lie unread in the sockets: so
// it lets the loop read them first.
#ifndef XCE_CONTROLLER_CONSENSUS_ELECTION_TIMER_H_
#define XCE_CONTROLLER_CONSENSUS_ELECTION_TIMER_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "controller/consensus/runtime.h"

namespace xce::consensus {

class ElectionTimer {
 public:
  ElectionTimer(Runtime* runtime, std::function<void()> fire)
      : runtime_(runtime), fire_(std::move(fire)), timer_(runtime->timer([this] { on_timer(); })) {}

  // Goes off once, at that time of the runtime's clock; anew, if it runs.
  void start(uint64_t at_ms) {
    const uint64_t now = now_ms();
    // A loop that never waits calls this in every turn, and must not put off what is due.
    if (running_ && at_ms <= now && due_ms_ <= now + 1) return;
    running_ = true;
    due_ms_ = at_ms > now ? at_ms : now + 1;
    timer_->start(due_ms_ - now);
  }
  void stop() {
    running_ = false;
    timer_->stop();
  }

 private:
  static constexpr uint64_t kLateMs = 20;

  uint64_t now_ms() const { return runtime_->now_ns() / 1000000; }
  void on_timer() {
    running_ = false;
    deferred_ = !deferred_ && now_ms() > due_ms_ + kLateMs;
    if (deferred_) return start(0);
    const auto fire = fire_;  // which may destroy this timer
    fire();
  }

  Runtime* const runtime_;
  const std::function<void()> fire_;
  const std::unique_ptr<Runtime::Timer> timer_;
  uint64_t due_ms_ = 0;
  bool running_ = false, deferred_ = false;
};

}  // namespace xce::consensus

#endif  // XCE_CONTROLLER_CONSENSUS_ELECTION_TIMER_H_
