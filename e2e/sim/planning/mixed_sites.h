// General sites with further features: mixed cards, prices, weights, segments, ranges of hosts,
// totals of GPUs, queues that give whole hosts, failing hosts, and every kind of reservation. PURE.
#ifndef XCE_E2E_SIM_PLANNING_MIXED_SITES_H_
#define XCE_E2E_SIM_PLANNING_MIXED_SITES_H_

#include <cstdint>

#include "e2e/sim/planning/site.h"

namespace xce::planning {

Site generate_mixed_site(uint64_t seed);

}  // namespace xce::planning

#endif  // XCE_E2E_SIM_PLANNING_MIXED_SITES_H_
