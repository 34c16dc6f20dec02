// The jobs of a pass that preempt others, and those that have done so in an earlier pass. PURE.
#ifndef XCE_SCHEDULER_POLICY_PASS_PREEMPTORS_H_
#define XCE_SCHEDULER_POLICY_PASS_PREEMPTORS_H_

#include <deque>
#include <optional>
#include <vector>

#include "scheduler/policy/pass/pass_state.h"
#include "scheduler/policy/preempt/limit_room.h"
#include "scheduler/policy/preempt/preempt.h"

namespace xce::sched {

class Preemptors {
 public:
  // Reads the view's claims, and drops those of jobs that no longer wait. `state` must outlive it.
  explicit Preemptors(PassState* state);

  // Whether a later job of this pass may still preempt.
  bool may_preempt() const;
  // Returns what the job then waits for, or nothing if preemption does not help. `where` is null if
  // a limit refuses the job on any hosts.
  Refusal make_room(Candidate job, const Where* where);
  // For a promise, which can be made in the middle of another job's search.
  std::optional<Proposal> find_later_victims(Candidate job, const Where& where, int64_t before_ms);

  // The room that was made for a job goes to that job, before any job that could not preempt it.
  // True: the order may have changed, so `next` may no longer be next.
  bool serve_before(Candidate next);
  bool has_unserved() const { return !unserved_.empty(); }

  // Of the searches for victims, apart from Schedule::work().
  size_t work() const { return work_; }

 private:
  void limit_entitlement(Candidate* job);
  std::optional<Proposal> find_victims(const Candidate& job, const Where* where);
  void serve(Candidate job, std::deque<Candidate>* due);
  bool is_free(const Candidate& job, const Selection& hosts) const;

  PassState& state_;
  View& view_;
  RoomMaker room_maker_;
  LimitRoomMaker limit_room_;
  std::vector<Candidate> unserved_;  // by the times at which their room is due
  size_t work_ = 0;
  bool has_no_more_rights_ = false, has_evicted_ = false;
};

// What a job with this complete claim waits for.
Refusal refusal_with(const Claim& claim, int64_t now_ms);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_PASS_PREEMPTORS_H_
