// Checks which hosts the pools start. PURE.
#ifndef XCE_E2E_SIM_PLANNING_POOL_CHECKS_H_
#define XCE_E2E_SIM_PLANNING_POOL_CHECKS_H_

#include <vector>

#include "e2e/sim/planning/situation.h"

namespace xce::planning {

// Each job gets as few hosts as possible of the most expensive pool, then of the next one, and so on.
// `now` is the situation before the changes.
void check_prices(const Situation& now, const std::vector<InstanceChange>& changes,
                  Findings* findings);

// If a pool is kept from later jobs for the first one, those do not delay it on other hosts either.
class KeptPools {
 public:
  void on_settled(const Situation& now);
  // Call it before the start.
  void on_start(const Situation& now, const Tenant& started, Findings* findings) const;

 private:
  JobId kept_for_ = 0;
};

}  // namespace xce::planning

#endif  // XCE_E2E_SIM_PLANNING_POOL_CHECKS_H_
