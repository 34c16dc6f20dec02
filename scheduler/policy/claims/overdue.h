// The claims of overdue jobs on their limits. PURE.
//
// Without them, the small jobs of an account could keep it too close to its limit, for ever, for a
// large job to start. Only the first overdue job under each limit has one.
#ifndef XCE_SCHEDULER_POLICY_CLAIMS_OVERDUE_H_
#define XCE_SCHEDULER_POLICY_CLAIMS_OVERDUE_H_

#include <cstdint>
#include <optional>

#include "scheduler/policy/claims/claim_table.h"

namespace xce::sched {

// False: overdue_claim() has none for a job of this class that has been eligible since then.
bool may_claim_limits(const View& view, const ClaimTable& claims, const ClassKey& key,
                      int64_t eligible_ms);

// The claim of a job that waits, if it is overdue and could use its part. Before the job's turn,
// `only_against` is the account whose guarantee lets other jobs pass it.
std::optional<Claim> overdue_claim(const View& view, const ClaimTable& claims, const Candidate& job,
                                   NameId only_against, size_t* work);

// Whether an earlier, overdue job claims a part of one of the job's limits.
bool is_behind_overdue_job(const View& view, const ClaimTable& claims, const Candidate& job);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_CLAIMS_OVERDUE_H_
