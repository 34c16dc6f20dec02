// Every waiting job has a reason, and the cause that it names is really in the way. PURE.
#ifndef XCE_E2E_SIM_PLANNING_REASON_CHECKS_H_
#define XCE_E2E_SIM_PLANNING_REASON_CHECKS_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "e2e/sim/planning/situation.h"

namespace xce::planning {

// The job must have a reason.
bool has_true_reason(const Situation& now, const Waiter& job);
// Call it once the rounds have settled and the reasons are stored.
void check_reasons(const Situation& now, Findings* findings);

// A job starts by the latest time that its reason names, whatever arrives behind it. Only a job that
// comes before it in the order, and did not when the time was named, ends that promise.
class LatestStarts {
 public:
  // Call it before each start and each preemption.
  void drop_overtaken(const Situation& now);
  // The job has kept its time, even if it is preempted at once.
  void on_start(JobId id) { promised_.erase(id); }
  void on_settled(const Situation& now, Findings* findings);
  // Hosts or time limits have changed.
  void clear() { promised_.clear(); }

 private:
  using Entries = std::set<std::pair<JobId, std::string>>;  // jobs with their queues
  struct Promised {
    int64_t time_ms = 0;
    std::map<std::string, Entries> ahead;  // of it, in each of its queues up to its own
  };

  std::map<JobId, Promised> promised_;
};

}  // namespace xce::planning

#endif  // XCE_E2E_SIM_PLANNING_REASON_CHECKS_H_
