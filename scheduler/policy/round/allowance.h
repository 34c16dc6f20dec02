// Tells the selector what is left of a job's limits and budgets. PURE.
#ifndef XCE_SCHEDULER_POLICY_ROUND_ALLOWANCE_H_
#define XCE_SCHEDULER_POLICY_ROUND_ALLOWANCE_H_

#include <cstddef>
#include <memory>

#include "scheduler/policy/round/quotas.h"

namespace xce::sched {

// Without `used`, the running jobs count. The view, the key and `looks`, which may be null, must
// outlive the result.
std::shared_ptr<const Allowance> allowance_of(const View& view, const ClassKey& key,
                                              const UseOfHolder& used, size_t* looks);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_ROUND_ALLOWANCE_H_
