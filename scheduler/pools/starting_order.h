// The order in which a plan adds the hosts that are already starting. PURE.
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

// Groups the hosts in the order of their requests, and simultaneous ones by price. Each stage has
// hosts of one pool. A stage costs a scheduling round, so after 16 the rest get one stage per pool.
std::vector<std::vector<const Host*>> stages_of(const std::vector<StartingHost>& hosts);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POOLS_STARTING_ORDER_H_
