// Detects that the log has almost stopped growing, so that a snapshot would not slow down writes.
// PURE.
#ifndef XCE_CONTROLLER_CONSENSUS_QUIET_LOG_H_
#define XCE_CONTROLLER_CONSENSUS_QUIET_LOG_H_

#include <cstdint>

namespace xce::consensus {

class QuietLog {
 public:
  static constexpr uint64_t kWindowMs = 500;
  static constexpr uint64_t kMaxBytes = uint64_t{64} << 10;  // per window

  // Call often, with the total bytes applied so far. Returns true once at the end of each window in
  // which the log grew by at most kMaxBytes, except for the first `skip` such windows in a row.
  bool observe(uint64_t applied_bytes, uint64_t now_ms, uint64_t skip = 0) {
    const bool busy = applied_bytes - window_bytes_ > kMaxBytes;
    if (!busy && now_ms - window_ms_ < kWindowMs) return false;
    window_bytes_ = applied_bytes;
    window_ms_ = now_ms;
    quiet_windows_ = busy ? 0 : quiet_windows_ + 1;
    return quiet_windows_ > skip;
  }

 private:
  uint64_t window_bytes_ = 0, window_ms_ = 0;  // at the start of the window
  uint64_t quiet_windows_ = 0;
};

}  // namespace xce::consensus

#endif  // XCE_CONTROLLER_CONSENSUS_QUIET_LOG_H_
