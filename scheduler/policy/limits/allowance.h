// Tells the selector what is left of a job's limits and budgets. PURE.
#ifndef XCE_SCHEDULER_POLICY_LIMITS_ALLOWANCE_H_
#define XCE_SCHEDULER_POLICY_LIMITS_ALLOWANCE_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "scheduler/policy/limits/quotas.h"

namespace xce::sched {

// Without `used`, the running jobs count. The view, the key and `work`, which may be null, must
// outlive the result.
std::shared_ptr<const Allowance> allowance_of(const View& view, const ClassKey& key,
                                              const UseOfHolder& used, size_t* work);

// Whether a job on these hosts would use a part of a limit that is kept for an earlier job.
using TakesKeptPart = std::function<bool(const std::vector<Share>& hosts)>;

// Lets the selector know those parts, too. Empty if the job counts the same on any hosts of `where`,
// which is from allowed_hosts().
std::optional<Where> beside_kept_parts(const View& view, const ClassKey& key, const Where& where,
                                       TakesKeptPart takes_kept_part, size_t* work);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_LIMITS_ALLOWANCE_H_
