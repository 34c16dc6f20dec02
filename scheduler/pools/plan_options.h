// The settings of one plan for pools. PURE.
#ifndef XCE_SCHEDULER_POOLS_PLAN_OPTIONS_H_
#define XCE_SCHEDULER_POOLS_PLAN_OPTIONS_H_

#include <cstddef>
#include <cstdint>
#include <functional>

#include "scheduler/policy/pass/pass_options.h"

namespace xce::sched {

struct PlanOptions {
  PassOptions round;
  size_t max_jobs = 20'000;  // that one plan places
  // Since when this scheduler has been able to reach the cluster. A host is not blamed for being
  // silent before then.
  int64_t connected_ms = 0;
  // Asked between rounds, unless it is empty. Once it is true, the plan must be discarded.
  std::function<bool()> is_cancelled = {};
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POOLS_PLAN_OPTIONS_H_
