// When a pool gives up hosts to keep its spending limits. PURE.
//
// As the money runs out, the pool first starts no more hosts, then stops its idle ones, then stops
// its jobs, and last kills them. Each stage reserves less time per host than the one before.
#ifndef XCE_SCHEDULER_POOLS_SPENDING_H_
#define XCE_SCHEDULER_POOLS_SPENDING_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "scheduler/policy/view/view.h"

namespace xce::sched {

// Whether idle hosts must go, so that the busy ones can run for longer. `pool` has its defaults.
bool must_save(const View& view, const Pool& pool, int64_t now_ms);
// Whether the money covers this many new hosts without a job, beside the running jobs.
bool pays_for_spares(const View& view, const Pool& pool, size_t hosts, int64_t now_ms);
// Whether the remaining money covers no more than stopping its hosts.
bool has_only_reserve(const Pool& pool, size_t hosts, int64_t now_ms);

// The change that stops or kills the jobs on these hosts, which are all of the pool, if it is due.
std::optional<InstanceChange> exhaustion_of(const View& view, const Pool& pool,
                                            const std::vector<const Host*>& hosts, int64_t now_ms);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POOLS_SPENDING_H_
