// What earlier rounds found out about preemption, while one round's work does not cover all waiting
// jobs (round/search_turns.h). Otherwise it is empty. PURE.
#ifndef XCE_SCHEDULER_POLICY_VIEW_PAST_SEARCHES_H_
#define XCE_SCHEDULER_POLICY_VIEW_PAST_SEARCHES_H_

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "scheduler/policy/view/bookings.h"

namespace xce::sched {

struct PastSearch {
  uint32_t version = 0;    // of the job
  bool is_current = true;  // it belongs to this sweep, and not to the previous one
  Booking room;            // without hosts if none was found
  int64_t time_ms = 0;     // at which the victims may be preempted
  std::vector<JobId> victims;
};

struct PastSearches {
  std::map<std::pair<JobId, NameId>, PastSearch> jobs;  // by job and queue
  bool is_resumed = false;                              // the sweep began in an earlier round
  bool has_decisions = false;                           // since it began
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_VIEW_PAST_SEARCHES_H_
