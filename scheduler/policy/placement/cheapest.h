// Keeps a job off the hosts that pools would have to start, as far as it can do without them. PURE.
//
// The job gets as few new hosts as possible of the most expensive pool, then of the next one, and so
// on. The search only withholds hosts and asks again, so it works for every kind of job and obeys
// every rule that its caller applies.
#ifndef XCE_SCHEDULER_POLICY_PLACEMENT_CHEAPEST_H_
#define XCE_SCHEDULER_POLICY_PLACEMENT_CHEAPEST_H_

#include <cstdint>
#include <functional>

#include "scheduler/policy/placement/selector.h"

namespace xce::sched {

// A host that already has a job in the plan is started in any case.
inline uint32_t price_rank_of(const HostSlot& host) { return host.idle() ? host.price_rank : 0; }
// 0: no host has to be started.
uint32_t highest_price_rank(const Selection& selection);

// Narrows `where` so that `select` returns the cheapest hosts. `found` is its result for `where`.
Where cheapest_hosts(const Demand& asks, const Where& where, const Selection& found,
                     const std::function<Selection(const Where&)>& select);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_PLACEMENT_CHEAPEST_H_
