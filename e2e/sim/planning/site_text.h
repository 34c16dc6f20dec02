// The lines of a trace. PURE.
#ifndef XCE_E2E_SIM_PLANNING_SITE_TEXT_H_
#define XCE_E2E_SIM_PLANNING_SITE_TEXT_H_

#include <string>

#include "e2e/sim/planning/exemptions.h"
#include "e2e/sim/planning/places.h"
#include "e2e/sim/planning/site.h"
#include "e2e/sim/planning/situation.h"

namespace xce::planning {

std::string line_text(const std::vector<LineEntry>& line);
std::string placement_text(const Placement& placement);
std::string places_text(const Places& places);

// One line per exemption, with its count.
std::string exemptions_text(const Exemptions& exemptions);

}  // namespace xce::planning

#endif  // XCE_E2E_SIM_PLANNING_SITE_TEXT_H_
