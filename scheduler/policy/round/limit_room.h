// Preemption that frees a part of a limit, with OrderSettings::preempt_for_limits. PURE.
//
// It takes possible victims out of the view for a moment, and asks the schedule as usual. So every
// limit and every other rule applies without a copy here. The view is unchanged afterwards.
#ifndef XCE_SCHEDULER_POLICY_ROUND_LIMIT_ROOM_H_
#define XCE_SCHEDULER_POLICY_ROUND_LIMIT_ROOM_H_

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "scheduler/policy/round/rights.h"
#include "scheduler/policy/round/schedule.h"

namespace xce::sched {

class LimitRoomMaker {
 public:
  // All must outlive it.
  LimitRoomMaker(View* view, const PreemptionRights* rights, const Guarantees* guarantees,
                 Schedule* schedule)
      : view_(*view), rights_(*rights), guarantees_(*guarantees), schedule_(*schedule) {}

  // A way to start the job once its victims, and the jobs that are stopping anyway, no longer count.
  std::optional<Proposal> propose(const Candidate& job);
  // Checks the hosts of an earlier round, whose victims are still stopping.
  std::optional<Proposal> confirm(const Candidate& job, const Selection& hosts);
  // The same for a claim of this sweep.
  std::optional<Proposal> recall(const Candidate& job, const KeptClaims& kept);

 private:
  using Jobs = std::vector<const JobRecord*>;
  class Absence;

  // The running jobs that share a limit with this one, by ID.
  Jobs sharers_of(const ClassKey& key);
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
  std::optional<std::map<Holder, Jobs>> running_;  // by limited holder, once a job asks
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_ROUND_LIMIT_ROOM_H_
