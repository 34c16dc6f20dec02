// The settings and bounds of a pass. PURE.
#ifndef XCE_SCHEDULER_POLICY_PASS_PASS_OPTIONS_H_
#define XCE_SCHEDULER_POLICY_PASS_PASS_OPTIONS_H_

#include <cstddef>
#include <cstdint>

#include "scheduler/policy/placement/backfill.h"

namespace xce::sched {

struct PassOptions {
  Backfill backfill = Backfill::kShortest;

  // A pass ends once this many classes have had to wait. That is twice the default limit on one
  // user's jobs. Classes that cost more than kWorkPerClass count as several.
  size_t depth = 20'000;

  size_t max_candidates = 1000;   // classes of which the shortest backfills first
  size_t max_reservations = 100;  // of conservative backfill; jobs further behind have none
  size_t max_claims = 1024;       // jobs of one class that have room set aside at the same time

  // The first classes that wait get a turn even if it can have no effect, and a Plan::Refused.
  size_t max_refusals = 0;

  // Each of these only ends a step, and changes no decision.
  size_t max_dispatches = 256;  // what one command may carry
  size_t max_evictors = 64;     // jobs for which one step preempts

  static constexpr size_t kWorkPerClass = 64;  // examining one host is one work unit

  // What the classes that wait may cost, for each of three searches: for free room, for promises and
  // for victims. The first ends the pass. After the others, later jobs get only free room.
  size_t most_work() const {
    return depth > SIZE_MAX / kWorkPerClass ? SIZE_MAX : depth * kWorkPerClass;
  }
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_PASS_PASS_OPTIONS_H_
