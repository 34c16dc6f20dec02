// The starts that the estimator last planned host by host, as the answer to the question "plan".
// Asking costs no planning. Thread safe.
#ifndef XCE_SCHEDULER_PIPELINE_LATEST_PLAN_H_
#define XCE_SCHEDULER_PIPELINE_LATEST_PLAN_H_

#include <mutex>
#include <string>
#include <vector>

#include "scheduler/policy/explain/estimate.h"

namespace xce::sched {

class LatestPlan {
 public:
  void set(std::vector<PlannedStart> starts);
  std::vector<PlannedStart> starts() const;

 private:
  mutable std::mutex mutex_;
  std::vector<PlannedStart> starts_;
};

// {"starts": [{"job", "start_ms", "end_ms", "hosts"}], "more": false}, in the order of planning.
// "more" is true if starts were left out to fit the answer into a reply.
std::string plan_json(const std::vector<PlannedStart>& starts);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_PIPELINE_LATEST_PLAN_H_
