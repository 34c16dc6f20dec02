// The time with which the primary compares the times in its state. Thread: the consensus thread.
#ifndef XCE_CONTROLLER_SERVICE_TIME_STATE_TIME_H_
#define XCE_CONTROLLER_SERVICE_TIME_STATE_TIME_H_

#include <cstdint>

#include "controller/service/time/timekeeper.h"
#include "controller/state/state.h"

namespace xce::service {

// The step of the clock that the state has not followed yet, or 0.
inline int64_t pending_step_ms(const Timekeeper& time, const state::State& state) {
  return time.steady().offset_ms() - state.ledger().head().clock_offset_ms;
}

// Cluster time without that step.
inline int64_t time_of_state(const Timekeeper& time, const state::State& state) {
  return time.time_ms() - pending_step_ms(time, state);
}

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_TIME_STATE_TIME_H_
