// Takes running jobs out of the view for a moment, so that the usual rules answer what would fit
// without them. PURE.
#ifndef XCE_SCHEDULER_POLICY_CLAIMS_ABSENCE_H_
#define XCE_SCHEDULER_POLICY_CLAIMS_ABSENCE_H_

#include <map>
#include <vector>

#include "scheduler/policy/claims/limit_use.h"

namespace xce::sched {

// The running jobs that share a limit or a license with such a job, by ID.
std::vector<const JobRecord*> sharers_of(const View& view, const ClassKey& key);

// While it lives, its jobs count against no limit and hold no licenses.
class Absence {
 public:
  // Both must outlive it.
  Absence(View* view, LimitUse* limits) : view_(*view), limits_(*limits) {}
  Absence(const Absence&) = delete;
  Absence& operator=(const Absence&) = delete;
  ~Absence();

  bool empty() const { return is_evicted_.empty(); }
  // With `leaves`, the job is also about to leave its hosts.
  void add(const JobRecord& job, bool leaves);
  void remove(const JobRecord& job);

 private:
  View& view_;
  LimitUse& limits_;
  std::map<JobId, bool> is_evicted_;  // by this object
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_CLAIMS_ABSENCE_H_
