// What starts and stops the instances of pools: the site's programs, or a simulation.
#ifndef XCE_SCHEDULER_PIPELINE_PROVIDER_H_
#define XCE_SCHEDULER_PIPELINE_PROVIDER_H_

#include <atomic>
#include <chrono>
#include <cstdint>

#include "scheduler/pools/provider_call.h"

namespace xce::sched {

// The clock of ProviderCall::began_ms and deadline_ms.
inline int64_t monotonic_ms() {
  return std::chrono::steady_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
}

class Provider {
 public:
  virtual ~Provider() = default;
  // Blocks until there is an answer, the deadline has passed or `stop` is set. It must begin nothing
  // after the deadline. Several threads call it at once.
  virtual ProviderAnswer call(const ProviderCall& call, const std::atomic<bool>& stop) = 0;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_PIPELINE_PROVIDER_H_
