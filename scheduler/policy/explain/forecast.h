// Answers when one job would start, as it is or with a change. PURE.
#ifndef XCE_SCHEDULER_POLICY_EXPLAIN_FORECAST_H_
#define XCE_SCHEDULER_POLICY_EXPLAIN_FORECAST_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "scheduler/policy/explain/forward_run.h"

namespace xce::sched {

class Forecast {
 public:
  Forecast(Outlook outlook, const EstimateLimits& limits);

  // The copy as it is now. Each run has a copy of that.
  View& view() { return *view_; }
  const EstimateLimits& limits() const { return limits_; }
  // Adds a job as the last to arrive.
  JobId submit(Job job);
  // The job's place among the ready jobs of its queue, from 1; 0: it is not among the first ones.
  size_t position_of(JobId id) const;

  // `change`, unless empty, is applied to the job's record. Empty: not before until_ms, or unknown.
  using Change = std::function<void(JobRecord*)>;
  std::optional<PlannedStart> start_of(JobId id, const Change& change, int64_t until_ms);
  // Whether all runs together have had their share of work.
  bool is_exhausted() const;

 private:
  const EstimateLimits limits_;
  const Horizon horizon_;
  const std::unique_ptr<View> view_;
  size_t work_ = 0;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_EXPLAIN_FORECAST_H_
