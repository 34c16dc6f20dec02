// Proposes the first time at which a waiting job can start without preempting. PURE.
//
// The hosts' profiles only offer the room. Schedule::fit() decides, as for a start.
#ifndef XCE_SCHEDULER_POLICY_CLAIMS_LATER_ROOM_H_
#define XCE_SCHEDULER_POLICY_CLAIMS_LATER_ROOM_H_

#include <cstdint>
#include <optional>

#include "scheduler/policy/claims/claim_table.h"
#include "scheduler/policy/placement/timeline.h"

namespace xce::sched {

class Schedule;

class LaterRoom {
 public:
  struct Answer {
    Proposal way;     // without hosts if the job is refused
    Refusal refusal;  // kHosts: no hosts or licenses are ever known to be free for it
  };

  // Both must outlive it. If `plans_many`, it keeps the profiles of all hosts between questions.
  LaterRoom(const View& view, Schedule* schedule, int64_t now_ms, bool plans_many)
      : view_(view), schedule_(*schedule), now_ms_(now_ms), plans_many_(plans_many) {}

  Answer propose(const Candidate& job, const Where& where);
  // The job starts or claims in this way. Call it before the claims know.
  void note(const Candidate& job, const Proposal& way);
  // The hosts, the ends of running jobs or the claims have changed in another way.
  void note_new_ends() { plan_.reset(); }

 private:
  Proposal search(const Candidate& job, const Demand& asks, const Where& allowed, int64_t from_ms);
  Answer check(const Candidate& job, const Where& where, Proposal way);
  Answer first_way(const Candidate& job, const Demand& asks, const Where& where);
  Answer within_limits(const Candidate& job, const Where& where, Answer refused);

  const View& view_;
  Schedule& schedule_;
  const int64_t now_ms_;
  const bool plans_many_;
  std::optional<Timeline> plan_;  // less all claims
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_CLAIMS_LATER_ROOM_H_
