#include "libxce/failover/worker_search.h"

#include <algorithm>
#include <climits>

namespace xce::client {
namespace {

constexpr int64_t kBackoffCapMs = 250;
constexpr int64_t kRedialMs = 750;
constexpr int64_t kStaggerMs = 250;  // plus a quarter of the spread; see engine_connections.cc
constexpr int64_t kClientBackoffCapMs = FailoverConfig{}.max_delay_ms;

}  // namespace

FailoverConfig worker_retry() {
  FailoverConfig retry;
  retry.max_retries = INT_MAX;  // only its deadline ends a call
  retry.holds_lease = true;
  return retry;
}

int worker_backoff_cap_ms(int64_t spread_ms) {
  return static_cast<int>(std::min(kBackoffCapMs + spread_ms, kClientBackoffCapMs));
}

int64_t worker_redial_ms(int64_t spread_ms) { return kRedialMs + spread_ms; }

// The worker may have asked the primary just too early. It then finishes its pass over the other
// controllers, whose pauses add up to one back-off, and backs off once more. In both passes, two
// silent controllers of five each delay the next dial by the engine's stagger.
int64_t worker_search_ms(int64_t spread_ms) {
  const int64_t backoff_cap_ms = worker_backoff_cap_ms(spread_ms);
  return std::max(2 * backoff_cap_ms, spread_ms) + 4 * kStaggerMs + spread_ms;
}

}  // namespace xce::client
