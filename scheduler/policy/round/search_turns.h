// Shares the work of searching for victims among the waiting jobs, over several rounds. PURE.
//
// A *sweep* gives every job one search. Usually it takes one round, which then remembers nothing.
// If RoundLimits::max_offers ends it early, the next round resumes it: half of the work goes to the
// first jobs again, and the rest to those that have not had their search. The other jobs keep the
// room that was found for them, as long as it still fits.
#ifndef XCE_SCHEDULER_POLICY_ROUND_SEARCH_TURNS_H_
#define XCE_SCHEDULER_POLICY_ROUND_SEARCH_TURNS_H_

#include <optional>

#include "scheduler/policy/round/preempt.h"

namespace xce::sched {

class SearchTurns {
 public:
  // All must outlive it. Unless the round `is_real`, the view's sweep stays as it is.
  SearchTurns(View* view, RoomMaker* room_maker, const RoundLimits& limits, bool is_real)
      : view_(*view),
        past_(view->past_searches()),
        room_maker_(*room_maker),
        limits_(limits),
        is_real_(is_real) {}

  // As RoomMaker::propose(). It names victims that must leave now only after a new search.
  std::optional<Preemption> find(const Candidate& job, const Where& where, bool* held_back);
  // Whether this round makes no further search.
  bool is_exhausted() const { return is_exhausted_; }
  // Ends the round, which `is_cut_short` if another bound has ended it. True: further rounds may
  // find more, also if nothing changes.
  bool finish(bool has_decisions, bool is_cut_short);

 private:
  std::optional<Preemption> recall(const Candidate& job, const Where& where,
                                   const PastSearch& past);
  void remember(const Candidate& job, const std::optional<Preemption>& way);

  const View& view_;
  PastSearches& past_;
  RoomMaker& room_maker_;
  const RoundLimits& limits_;
  const bool is_real_;
  bool is_exhausted_ = false;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_ROUND_SEARCH_TURNS_H_
