// What a pass, or one of its steps, has decided. PURE.
#ifndef XCE_SCHEDULER_POLICY_PASS_PLAN_H_
#define XCE_SCHEDULER_POLICY_PASS_PLAN_H_

#include <cstddef>
#include <vector>

#include "model/types/command.h"
#include "scheduler/policy/claims/candidate.h"

namespace xce::sched {

struct Plan {
  struct Refused {
    const JobClass* cls;  // valid until View::set_now()
    JobId job;            // its first
    Refusal refusal;
  };

  void append(Plan later);
  bool has_decisions() const { return !dispatches.empty() || !evictions.empty(); }

  std::vector<Dispatch> dispatches;  // already started in the view
  std::vector<Eviction> evictions;   // already noted in the view
  std::vector<Refused> refusals;     // in the order of the pass; see PassOptions::max_refusals

  bool more = false;       // the pass has ended early, so the next one should follow at once
  bool held_back = false;  // a job waits only for an earlier one
  size_t backfilled = 0;   // dispatches that passed a job which waits for hosts
  size_t tries = 0;        // classes that had a turn
  size_t work = 0;         // in work units
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_PASS_PLAN_H_
