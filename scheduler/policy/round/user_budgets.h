// Shares the work of a round among the users, so that one user's backlog hides no other user's job.
// The first half of each budget goes to the jobs in their order, and the rest in equal parts. PURE.
#ifndef XCE_SCHEDULER_POLICY_ROUND_USER_BUDGETS_H_
#define XCE_SCHEDULER_POLICY_ROUND_USER_BUDGETS_H_

#include <cstddef>

#include "scheduler/policy/round/round_limits.h"
#include "scheduler/policy/shares/lookup_map.h"
#include "scheduler/policy/view/job_index.h"

namespace xce::sched {

class UserBudgets {
 public:
  // Both must outlive it.
  UserBudgets(const JobIndex& ready, const RoundLimits& limits) : ready_(ready), limits_(limits) {}

  // A job of the user did not start. False: the user's other jobs must be left out.
  bool charge(NameId user, size_t looks);
  bool is_exhausted() const { return all_.looks >= limits_.max_looks; }

 private:
  struct Spent {
    size_t tries = 0, looks = 0;
  };

  const JobIndex& ready_;
  const RoundLimits& limits_;
  Spent all_;
  LookupMap<NameId, Spent> second_half_;  // has all users once that has begun
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_ROUND_USER_BUDGETS_H_
