// The smallest changes of one option each that would start a waiting job sooner. PURE.
#ifndef XCE_SCHEDULER_POLICY_EXPLAIN_SUGGESTIONS_H_
#define XCE_SCHEDULER_POLICY_EXPLAIN_SUGGESTIONS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "scheduler/policy/explain/forecast.h"

namespace xce::sched {

struct Suggestion {
  std::string option, value;  // of `xce submit`
  int64_t start_ms = 0;
};

// Those with a start before `start_ms`, the soonest first. The search ends early if the forecast is
// exhausted.
std::vector<Suggestion> suggest_changes(Forecast* forecast, JobId id, int64_t start_ms);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_EXPLAIN_SUGGESTIONS_H_
