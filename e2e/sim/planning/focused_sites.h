// Small sites for checks that a general site rarely reaches. PURE.
#ifndef XCE_E2E_SIM_PLANNING_FOCUSED_SITES_H_
#define XCE_E2E_SIM_PLANNING_FOCUSED_SITES_H_

#include <cstdint>
#include <vector>

#include "e2e/sim/planning/site.h"

namespace xce::planning {

// The seed's general site, its mixed site (mixed_sites.h), and some focused sites.
std::vector<Site> sites_of(uint64_t seed);

}  // namespace xce::planning

#endif  // XCE_E2E_SIM_PLANNING_FOCUSED_SITES_H_
