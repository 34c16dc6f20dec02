// Passes that place all jobs that can start, or can preempt others now. PURE.
#ifndef XCE_SCHEDULER_POOLS_TRIAL_H_
#define XCE_SCHEDULER_POOLS_TRIAL_H_

#include <cstdint>
#include <vector>

#include "scheduler/policy/pass/trial.h"
#include "scheduler/pools/plan_options.h"

namespace xce::sched {

class PoolTrial : public Trial {
 public:
  PoolTrial(View* view, int64_t now_ms, const PlanOptions& options)
      : Trial(view, now_ms), view_(*view), options_(options) {}

  void run();

  const std::vector<Dispatch>& placed() const { return noted().dispatches; }
  // Whether it has placed as many jobs as it may, or is cancelled.
  bool is_full() const { return placed().size() >= options_.max_jobs || is_cancelled(); }
  bool is_cancelled() const { return options_.is_cancelled && options_.is_cancelled(); }

 private:
  void start_preemptors(const std::vector<Claim>& claims);

  View& view_;
  const PlanOptions options_;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POOLS_TRIAL_H_
