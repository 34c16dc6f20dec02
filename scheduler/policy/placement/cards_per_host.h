// Chooses the cards of a job host by host, if its limits cover no choice that is the same on all.
// PURE.
#ifndef XCE_SCHEDULER_POLICY_PLACEMENT_CARDS_PER_HOST_H_
#define XCE_SCHEDULER_POLICY_PLACEMENT_CARDS_PER_HOST_H_

#include "scheduler/policy/placement/selector.h"

namespace xce::sched {

// Takes the cheapest hosts first, up to 64 of them, and gives up after 512 shares that were of no
// use. Empty if it found none. `where` has no allowance of its own.
Selection select_cards_per_host(const Demand& asks, const Where& where, const Supply& supply,
                                const Allowance& allowance);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_PLACEMENT_CARDS_PER_HOST_H_
