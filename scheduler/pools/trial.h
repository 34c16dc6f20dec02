// Scheduling rounds on hosts that do not exist. A trial changes the view, and its destructor undoes
// all changes. PURE.
#ifndef XCE_SCHEDULER_POOLS_TRIAL_H_
#define XCE_SCHEDULER_POOLS_TRIAL_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "scheduler/policy/round/round.h"
#include "scheduler/pools/plan_options.h"

namespace xce::sched {

class Trial {
 public:
  Trial(View* view, int64_t now_ms, const PlanOptions& options);
  ~Trial();
  Trial(const Trial&) = delete;
  Trial& operator=(const Trial&) = delete;

  // Makes a host usable: one that is starting, or an unused name of a pool.
  void imagine(const Host& starting);
  void imagine(const Pool& pool, const std::string& name);
  // Takes that back. No job of the trial may be on the host.
  void forget(const std::string& name);
  bool is_imagined(const std::string& name) const { return imagined_.count(name) != 0; }

  // Places all jobs that can start, or can preempt others now.
  void run();
  // Takes back all but the first `count` placements, which must be where a run() began.
  void undo_to(size_t count);
  const std::vector<Dispatch>& placed() const { return placed_; }
  // The jobs for which another has had to wait, in any run, with their last promises.
  const Keepers& keepers() const { return keepers_; }
  // Whether it has placed as many jobs as it may, or is cancelled.
  bool is_full() const { return placed_.size() >= options_.max_jobs || is_cancelled(); }
  bool is_cancelled() const { return options_.is_cancelled && options_.is_cancelled(); }
  // Where a host that has not been started is taken to be.
  const std::string& location_of(const std::string& host);

 private:
  View& view_;
  const int64_t now_ms_;
  PlanOptions options_;
  std::vector<Dispatch> placed_;
  std::vector<std::pair<size_t, Eviction>> evicted_;  // with the placements before its round
  std::set<std::string> imagined_;
  Keepers keepers_;
  Sweep real_sweep_;                              // the view's, while the trial has its own
  std::map<std::string, std::string> locations_;  // from the topology, once one is needed
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POOLS_TRIAL_H_
