// Passes on hosts that do not exist. It changes the view, and its destructor undoes all changes.
// PURE.
#ifndef XCE_SCHEDULER_POOLS_TRIAL_H_
#define XCE_SCHEDULER_POOLS_TRIAL_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "scheduler/policy/claims/pool_supply.h"
#include "scheduler/policy/pass/trial.h"
#include "scheduler/pools/plan_options.h"

namespace xce::sched {

class PoolTrial {
 public:
  PoolTrial(View* view, int64_t now_ms, const PlanOptions& options);
  ~PoolTrial();

  // Makes a host usable: one that is starting, or an unused name of a pool.
  void imagine(const Host& starting);
  void imagine(const Pool& pool, const std::string& name) {
    imagine(unstarted_.host_of(pool, name));
  }
  // Takes that back. No job of the trial may be on the host.
  void forget(const std::string& name);
  bool is_imagined(const std::string& name) const { return imagined_.count(name) != 0; }

  // Places all jobs that can start, or can preempt others now.
  void run();
  Trial::Mark mark() const { return trial_.mark(); }
  void undo_to(const Trial::Mark& mark) { trial_.undo_to(mark); }

  const std::vector<Dispatch>& placed() const { return trial_.noted().dispatches; }
  // Whether it has placed as many jobs as it may, or is cancelled.
  bool is_full() const { return placed().size() >= options_.max_jobs || is_cancelled(); }
  bool is_cancelled() const { return options_.is_cancelled && options_.is_cancelled(); }

  // Where a host that has not been started is taken to be.
  const std::string& location_of(const std::string& host) { return unstarted_.location_of(host); }

 private:
  void start_preemptors(const std::vector<Claim>& claims);

  View& view_;
  const PlanOptions options_;
  Trial trial_;
  const Trial::Mark first_;
  UnstartedHosts unstarted_;
  std::set<std::string> imagined_;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POOLS_TRIAL_H_
