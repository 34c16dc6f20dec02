// Why the claims of other jobs kept a job waiting in its last turn. PURE.
//
// A pass over the reasons leaves out the claims that exceed its bounds, and would otherwise find no
// cause for such a job.
#ifndef XCE_SCHEDULER_POLICY_VIEW_PAST_REFUSALS_H_
#define XCE_SCHEDULER_POLICY_VIEW_PAST_REFUSALS_H_

#include <map>
#include <memory>
#include <utility>

#include "scheduler/policy/view/sweep.h"

namespace xce::sched {

struct Refusal;

class PastRefusals {
 public:
  // Forgets the sweep before the last one.
  void begin_sweep() { last_ = std::exchange(current_, {}); }
  void note(const JobInQueue& job, std::shared_ptr<const Refusal> refusal) {
    current_[job] = std::move(refusal);
  }
  // Null: there was none.
  const Refusal* of(const JobInQueue& job) const {
    for (const Refusals* const some : {&current_, &last_}) {
      if (const auto found = some->find(job); found != some->end()) return found->second.get();
    }
    return nullptr;
  }

 private:
  using Refusals = std::map<JobInQueue, std::shared_ptr<const Refusal>>;

  Refusals current_, last_;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_VIEW_PAST_REFUSALS_H_
