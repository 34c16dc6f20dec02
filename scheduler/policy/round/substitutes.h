// Replaces the busy hosts of a job whose other hosts are booting. PURE.
//
// A pool's plan takes time, so rounds run on an older one. Hosts that have become free since must
// not go to later jobs, if the job could start on them as soon as its new hosts have joined.
#ifndef XCE_SCHEDULER_POLICY_ROUND_SUBSTITUTES_H_
#define XCE_SCHEDULER_POLICY_ROUND_SUBSTITUTES_H_

#include <cstddef>
#include <optional>
#include <vector>

#include "scheduler/policy/placement/selector.h"

namespace xce::sched {

// `booked` has the job's usable hosts. Each that lacks room now gives its share to another host of
// `where` that has room, and that `permits` accepts. Empty if that is impossible. Adds
// the work to `looks`. Room counts only if `is_unreserved`. A `booting` host can take over a part, and
// leave its own to the substitute.
std::optional<Selection> with_free_substitutes(const HostPool& pool, const Demand& asks,
                                               const Where& where, Selection booked,
                                               std::vector<Share> booting,
                                               const Permits& is_unreserved, const Permits& permits,
                                               size_t* looks);

// For a job with tasks: the fewest hosts whose free room holds those that the `booting` hosts cannot
// take. Empty if there are none, or if the job has rules for particular hosts or racks.
std::optional<Selection> with_tasks_dealt_again(const HostPool& pool, const Demand& asks,
                                                const Where& where,
                                                const std::vector<Share>& booting,
                                                const Permits& permits, size_t* looks);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_ROUND_SUBSTITUTES_H_
