// When a command that has left its connection to others reads its jobs again. Each poll costs the
// primary a handshake, so the pauses grow while nothing happens, up to what the primary asks for.
// PURE: the caller gives the time.
#ifndef XCE_FRONTEND_SESSION_POLL_PACE_H_
#define XCE_FRONTEND_SESSION_POLL_PACE_H_

#include <algorithm>
#include <cstdint>

namespace xce::cli {

class PollPace {
 public:
  static constexpr int64_t kShortestMs = 100, kLongestMs = 60'000;

  // The jobs are likely to change soon.
  void hurry(int64_t now_ms) {
    is_relaxed_ = false;
    since_ms_ = now_ms;
    due_ms_ = due_ms_ > now_ms ? std::min(due_ms_, now_ms + kShortestMs) : now_ms + kShortestMs;
  }
  // The command will notice a change in another way, and then call hurry().
  void relax(int64_t now_ms) {
    is_relaxed_ = true;
    due_ms_ = now_ms + kLongestMs;
  }
  void polled(int64_t now_ms, int64_t asked_ms) {
    const int64_t pause_ms = std::min((now_ms - since_ms_) / 2, asked_ms);
    due_ms_ = now_ms + (is_relaxed_ ? kLongestMs : std::clamp(pause_ms, kShortestMs, kLongestMs));
  }
  int64_t due_ms() const { return due_ms_; }

 private:
  int64_t since_ms_ = 0, due_ms_ = 0;
  bool is_relaxed_ = false;
};

}  // namespace xce::cli

#endif  // XCE_FRONTEND_SESSION_POLL_PACE_H_
