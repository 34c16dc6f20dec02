// Whether a waiting job could run now if no other job had hosts or licenses. PURE.
#ifndef XCE_SCHEDULER_POLICY_ROUND_IDLE_CLUSTER_H_
#define XCE_SCHEDULER_POLICY_ROUND_IDLE_CLUSTER_H_

#include <cstddef>
#include <vector>

#include "scheduler/policy/round/quotas.h"
#include "scheduler/policy/view/view.h"

namespace xce::sched {

// The fewest of the hosts in `where` on which it could, as far as reservations and its limits beside
// `used` allow. Empty if there are none. Adds the work to `looks`.
std::vector<Share> hosts_on_idle_cluster(const View& view, const ClassKey& key, const Where& where,
                                         const UseOfHolder& used, size_t* looks);

// The same beside the running jobs' part of the limits. It is cheaper for most jobs.
bool fits_idle_cluster(const View& view, const ClassKey& key, const Where& where, size_t* looks);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_ROUND_IDLE_CLUSTER_H_
