// Estimates, before a command is proposed, how long controllers will take to apply it. PURE.
#ifndef XCE_CONTROLLER_SERVICE_WRITES_WORK_H_
#define XCE_CONTROLLER_SERVICE_WRITES_WORK_H_

#include <cstddef>
#include <cstdint>

#include "controller/state/state.h"
#include "model/types/command.h"

namespace xce::service {

// Ids that one request may name: more would hold up everybody for longer than some milliseconds.
inline constexpr size_t kMaxControlIds = 2000;
// The same for a requeue with its downstream jobs, which cannot be divided into several requests.
inline constexpr size_t kMaxUnitIds = 100'000;

// About how many microseconds a controller needs to apply a command of so many encoded bytes: by
// the records that it changes and by its size. Takes at most some hundred microseconds itself.
uint64_t work_us(const state::State& state, const Op& op, size_t bytes);

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_WRITES_WORK_H_
