// Preemption that frees licenses or a part of a limit. PURE.
//
// It takes possible victims out of the view for a moment, and asks the schedule as usual. So every
// limit and every other rule applies without a copy here. The view is unchanged afterwards.
#ifndef XCE_SCHEDULER_POLICY_PREEMPT_LIMIT_ROOM_H_
#define XCE_SCHEDULER_POLICY_PREEMPT_LIMIT_ROOM_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "scheduler/policy/claims/absence.h"
#include "scheduler/policy/claims/schedule.h"
#include "scheduler/policy/preempt/rights.h"

namespace xce::sched {

class LimitRoomMaker {
 public:
  // All must outlive it.
  LimitRoomMaker(View* view, const PreemptionRights* rights, const Guarantees* guarantees,
                 Schedule* schedule)
      : view_(*view), rights_(*rights), guarantees_(*guarantees), schedule_(*schedule) {}

  // A way to start the job once its victims, and the jobs that are stopping anyway, no longer count.
  std::optional<Proposal> propose(const Candidate& job);
  // Checks a way of an earlier pass, whose victims are still stopping.
  std::optional<Proposal> confirm(const Candidate& job, const Proposal& way);

 private:
  using Jobs = std::vector<const JobRecord*>;

  // Takes out those that the job may preempt, and returns them, the cheapest first.
  Jobs remove_candidates(const Candidate& job, const Jobs& sharers, Absence* absent) const;
  std::optional<Proposal> search(const Candidate& job);
  std::optional<Proposal> check(const Candidate& job, Proposal way);
  Proposal without_needless(const Candidate& job, Proposal way, Absence* absent);
  std::optional<Proposal> cheapest_way(const Candidate& job, const Jobs& sharers);

  View& view_;
  const PreemptionRights& rights_;
  const Guarantees& guarantees_;
  Schedule& schedule_;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_PREEMPT_LIMIT_ROOM_H_
