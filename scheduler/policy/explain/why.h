// The whole answer to why one job waits. PURE.
#ifndef XCE_SCHEDULER_POLICY_EXPLAIN_WHY_H_
#define XCE_SCHEDULER_POLICY_EXPLAIN_WHY_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "scheduler/policy/explain/forecast.h"
#include "scheduler/policy/explain/reasons.h"
#include "scheduler/policy/explain/suggestions.h"

namespace xce::sched {

struct Explanation {
  std::string queue;
  size_t position = 0;  // see Forecast::position_of()
  std::optional<PlannedStart> start;
  std::vector<Reason> obstacles;
  std::vector<Suggestion> suggestions;
  bool is_complete = true;  // false: not all changes were tried
};

// The job must be in the forecast's view.
Explanation explain_job(Forecast* forecast, JobId id);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_EXPLAIN_WHY_H_
