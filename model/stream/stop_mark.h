// Tells the SIGTERM that stops a job or a step from one that a user sends. A task gets the former
// only once: see worker/shepherd/stop_signal.h.
#ifndef XCE_MODEL_STREAM_STOP_MARK_H_
#define XCE_MODEL_STREAM_STOP_MARK_H_

#include <cstdint>

namespace xce::stream {

// The sigqueue(3) value of that signal.
inline constexpr int kStopMark = -1;

// The rank of the Message::kSignal that forwards it. xce_step of 0.6 ignores the rank.
inline constexpr uint32_t kStopRank = 1;

}  // namespace xce::stream

#endif  // XCE_MODEL_STREAM_STOP_MARK_H_
