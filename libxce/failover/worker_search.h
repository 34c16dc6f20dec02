// How often a worker looks for a primary, and how long a new primary must therefore wait for it.
// PURE.
//
// A worker holds leases for its jobs, and a primary gives those jobs up if the worker returns late.
// So a worker's back-off stays short, however long the controllers have been away. In a large
// cluster the intervals grow with the spread (engine.h), which bounds the load on the controllers.
#ifndef XCE_LIBXCE_FAILOVER_WORKER_SEARCH_H_
#define XCE_LIBXCE_FAILOVER_WORKER_SEARCH_H_

#include <cstdint>

#include "libxce/failover/failover.h"

namespace xce::client {

// Engine::Settings::retry of every worker, real or simulated.
FailoverConfig worker_retry();

// The longest single back-off of a worker, or pause of its reflector, while there is no primary.
int worker_backoff_cap_ms(int64_t spread_ms);

// The interval at which a worker dials all controllers again while one of them is silent.
int64_t worker_redial_ms(int64_t spread_ms);

// The longest time from the moment that a primary serves until a worker that can reach it has
// connected, not counting network delays.
int64_t worker_search_ms(int64_t spread_ms);

}  // namespace xce::client

#endif  // XCE_LIBXCE_FAILOVER_WORKER_SEARCH_H_
