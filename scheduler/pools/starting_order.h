// The orders in which a plan adds the hosts that are already starting. PURE.
#ifndef XCE_SCHEDULER_POOLS_STARTING_ORDER_H_
#define XCE_SCHEDULER_POOLS_STARTING_ORDER_H_

#include <cstddef>
#include <vector>

#include "libxce/model/host.h"

namespace xce::sched {

struct StartingHost {
  Host host;
  size_t pool = 0;  // the position of its pool, the cheapest first
};

// Each stage has hosts of one pool, and costs a scheduling round.
using Stages = std::vector<std::vector<const Host*>>;

// One stage per pool, the cheapest first.
Stages stages_by_price(const std::vector<StartingHost>& hosts);
// In the order in which the hosts were requested. After 16 stages, the rest follow by price.
Stages stages_by_time(const std::vector<StartingHost>& hosts);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POOLS_STARTING_ORDER_H_
