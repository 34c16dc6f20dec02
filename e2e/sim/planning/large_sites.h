// Sites with the kinds of policy that three real clusters have, and with generated jobs. PURE.
#ifndef XCE_E2E_SIM_PLANNING_LARGE_SITES_H_
#define XCE_E2E_SIM_PLANNING_LARGE_SITES_H_

#include <cstdint>
#include <vector>

#include "e2e/sim/planning/site.h"

namespace xce::planning {

// Each has 20 submissions per host. `hosts` is a multiple of 4, and at least 16.
//  - A campus cluster: owners have queues on their own hosts, which others use for short or
//    preemptible jobs.
//  - A national cluster: jobs get whole hosts, and QOS limit them. It has a maintenance window.
//  - A GPU cluster: labs have limits or guarantees, and exceed them in a preemptible queue.
std::vector<Site> large_sites_of(uint64_t seed, uint32_t hosts);

}  // namespace xce::planning

#endif  // XCE_E2E_SIM_PLANNING_LARGE_SITES_H_
