// The pending reason of a job that a limit keeps from starting. PURE.
#ifndef XCE_SCHEDULER_POLICY_EXPLAIN_LIMIT_REASON_H_
#define XCE_SCHEDULER_POLICY_EXPLAIN_LIMIT_REASON_H_

#include <cstdint>

#include "model/types/coded_text.h"
#include "scheduler/policy/claims/candidate.h"
#include "scheduler/policy/view/view.h"

namespace xce::sched {

// The `plural` argument of a code.
inline const char* plural_suffix(uint64_t count) { return count == 1 ? "" : "s"; }

// For any limit except a reservation.
CodedText limit_reason(const View& view, const Limit& limit);
// For Refusal::kKeptLimit.
CodedText kept_limit_reason(const View& view, const Refusal& refusal);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_EXPLAIN_LIMIT_REASON_H_
