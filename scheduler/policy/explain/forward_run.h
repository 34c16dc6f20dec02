// Runs the scheduler's own rounds forward in time on a copy of the view, and plays the part of the
// controllers. No job arrives and nothing fails. PURE.
//
// A job runs for its time limit and its grace period, and succeeds. Without a limit it runs as long
// as its user's jobs usually do. Where rounds are too costly to follow every end, several ends share
// one round.
#ifndef XCE_SCHEDULER_POLICY_EXPLAIN_FORWARD_RUN_H_
#define XCE_SCHEDULER_POLICY_EXPLAIN_FORWARD_RUN_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "scheduler/policy/explain/outlook.h"

namespace xce::sched {

// Where and when a waiting job, or one task of an array, is expected to run.
struct PlannedStart {
  JobId job = 0;
  int64_t start_ms = 0, end_ms = 0;
  std::vector<std::string> hosts;
  std::string queue = {};
};

class ForwardRun {
 public:
  // All must outlive it.
  ForwardRun(View* copy, const Horizon& horizon, const EstimateLimits& limits);

  // Ends when `each` returns false, no further job can start before until_ms, the horizon is
  // reached, or the work is used up. A job that is preempted may come again.
  void run(int64_t until_ms, const std::function<bool(PlannedStart)>& each);
  size_t work() const { return work_; }

 private:
  int64_t own_end_ms(const JobRecord& job) const;
  void expect_end(const JobRecord& job);
  PlannedStart confirm_start(JobId id);
  void confirm_eviction(JobId id);
  void end_due_jobs();
  void charge_budgets(const JobRecord& job);
  void requeue(JobId id);
  void end_past_reservations();
  int64_t next_end_ms(size_t round_work) const;
  int64_t next_timer_ms();
  int64_t next_reordering_ms();

  View& view_;
  const Horizon& horizon_;
  const EstimateLimits& limits_;
  const int64_t first_ms_;
  int64_t now_ms_;
  std::set<std::pair<int64_t, JobId>> ends_;
  std::map<JobId, int64_t> own_ends_ms_;  // of the running jobs, if they are not preempted
  std::set<int64_t> timers_ms_;
  size_t work_ = 0;
  int quiet_steps_ = 0;  // since the last start or end
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_EXPLAIN_FORWARD_RUN_H_
