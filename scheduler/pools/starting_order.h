// The order in which a plan adds the hosts that are already starting. PURE.
#ifndef XCE_SCHEDULER_POOLS_STARTING_ORDER_H_
#define XCE_SCHEDULER_POOLS_STARTING_ORDER_H_

#include <cstddef>
#include <vector>

#include "model/types/host.h"

namespace xce::sched {

struct StartingHost {
  Host host;
  size_t pool = 0;  // the position of its pool, the cheapest first
};

// One stage per request and pool, the oldest and then the cheapest first. A stage costs a
// scheduling round, so consecutive stages of a pool are merged if there is only one pool, or more
// than 16 stages. If 16 are still too few, the rest get one stage per pool.
std::vector<std::vector<const Host*>> stages_of(const std::vector<StartingHost>& hosts);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POOLS_STARTING_ORDER_H_
