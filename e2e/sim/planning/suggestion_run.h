// Runs a site whose users follow the suggestions of `xce why`.
#ifndef XCE_E2E_SIM_PLANNING_SUGGESTION_RUN_H_
#define XCE_E2E_SIM_PLANNING_SUGGESTION_RUN_H_

#include <string>

#include "e2e/sim/planning/site_run.h"

namespace xce::planning {

// Checks only that a change which would start a job now is accepted, and does start it.
SiteResult follow_suggestions(const Site& site, std::string* trace);

}  // namespace xce::planning

#endif  // XCE_E2E_SIM_PLANNING_SUGGESTION_RUN_H_
