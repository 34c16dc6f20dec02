// Keeps a job off the hosts of a pool whose spending limits do not cover its time limit. PURE.
#ifndef XCE_SCHEDULER_POLICY_LIMITS_POOL_MONEY_H_
#define XCE_SCHEDULER_POLICY_LIMITS_POOL_MONEY_H_

#include <cstddef>
#include <cstdint>

#include "model/configuration/pool_spending.h"
#include "scheduler/policy/view/view.h"

namespace xce::sched {

// Each host of the pool until its jobs reach their time limits, and for at least `least_s`.
Commitments commitments_of(const View& view, const Pool& pool, int64_t now_ms, uint32_t least_s);

// Whether the money that is not committed covers the job on hosts that have yet to be started.
bool pays_for_new_hosts(const View& view, const Pool& pool, const ClassKey& key);

// Leaves out the hosts on which their pool could not pay for the job. `work` may be null.
Where within_pool_money(const View& view, const ClassKey& key, const Where& where, size_t* work);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_LIMITS_POOL_MONEY_H_
