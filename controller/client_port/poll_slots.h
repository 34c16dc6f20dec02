// Spreads the polls of commands that wait without a connection. Each poll costs a handshake, so a
// few commands may poll every second, and thousands more rarely. PURE: the caller gives the time.
#ifndef XCE_CONTROLLER_CLIENT_PORT_POLL_SLOTS_H_
#define XCE_CONTROLLER_CLIENT_PORT_POLL_SLOTS_H_

#include <algorithm>
#include <cstdint>

namespace xce::service {

class PollSlots {
 public:
  static constexpr uint64_t kSlotMs = 4, kShortestMs = 1000, kLongestMs = 60'000;

  // Books the next free slot, and returns the time until then.
  uint32_t book(uint64_t now_ms) {
    last_ms_ = std::clamp(last_ms_ + kSlotMs, now_ms + kShortestMs, now_ms + kLongestMs);
    return static_cast<uint32_t>(last_ms_ - now_ms);
  }

 private:
  uint64_t last_ms_ = 0;
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_CLIENT_PORT_POLL_SLOTS_H_
