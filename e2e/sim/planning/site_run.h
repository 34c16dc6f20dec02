// Runs a generated site through time, and checks the scheduler against the manual.
// docs/internals/scheduler.md lists the checks.
#ifndef XCE_E2E_SIM_PLANNING_SITE_RUN_H_
#define XCE_E2E_SIM_PLANNING_SITE_RUN_H_

#include <cstdint>
#include <string>

#include "e2e/sim/planning/situation.h"

namespace xce::planning {

struct SiteResult {
  Findings findings;  // the first of each kind
  Exemptions exemptions = {};
  uint64_t starts = 0, preemptions = 0, estimates = 0, suggestions = 0;

  // Adds all but the findings.
  void count(const SiteResult& other);
};

// Each decision is checked.
// `trace`, unless null, receives a line for each event.
SiteResult run_site(const Site& site, std::string* trace = nullptr);

}  // namespace xce::planning

#endif  // XCE_E2E_SIM_PLANNING_SITE_RUN_H_
