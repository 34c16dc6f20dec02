// Passes whose decisions are taken back afterwards. PURE. No event may arrive during a trial.
#ifndef XCE_SCHEDULER_POLICY_PASS_TRIAL_H_
#define XCE_SCHEDULER_POLICY_PASS_TRIAL_H_

#include <cstdint>
#include <vector>

#include "scheduler/policy/pass/pass.h"

namespace xce::sched {

// Its destructor undoes all that was noted.
class Trial {
 public:
  struct Mark {
    size_t starts = 0, evictions = 0;
    LastingClaims claims;
  };

  // The view must outlive it.
  Trial(View* view, int64_t now_ms);
  Trial(const Trial&) = delete;
  Trial& operator=(const Trial&) = delete;
  ~Trial();

  // Call it with each plan that a pass returns during the trial.
  void note(Plan plan) { all_.append(std::move(plan)); }
  const Plan& noted() const { return all_; }

  Mark mark() const { return {all_.dispatches.size(), all_.evictions.size(), view_.claims()}; }
  void undo_to(Mark mark);

 private:
  View& view_;
  Plan all_;
  Mark first_;
};

struct Refusals {
  std::vector<Plan::Refused> classes;         // in the order of a pass
  std::map<JobId, int64_t> latest_starts_ms;  // see Promises::latest_start_ms()
};

// Why a pass would refuse the first `count` classes that wait. The view is unchanged afterwards.
Refusals find_refusals(View* view, int64_t now_ms, PassOptions options, size_t count);

// The job that any scheduler with this view would start at once, or 0. A standby that sees the same
// one for long knows that the active scheduler does not work.
JobId first_startable(View* view, int64_t now_ms);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_PASS_TRIAL_H_
