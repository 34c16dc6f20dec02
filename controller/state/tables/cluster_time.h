// Bounds on how the cluster's time follows the entries: see State::now_ms(). PURE.
#ifndef XCE_CONTROLLER_STATE_TABLES_CLUSTER_TIME_H_
#define XCE_CONTROLLER_STATE_TABLES_CLUSTER_TIME_H_

#include <cstdint>

namespace xce::state {

inline constexpr int64_t kMaxStandstillMs = 60'000;
// What is kept for a while (sessions, submit keys) ages by no more than this from one entry to the
// next, so that no leap of the time makes the cluster forget it. Ticks come more often.
inline constexpr int64_t kMaxServedMs = 300'000;

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_TABLES_CLUSTER_TIME_H_
