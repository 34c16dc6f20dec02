// The settings and bounds of one round. PURE.
#ifndef XCE_SCHEDULER_POLICY_ROUND_ROUND_LIMITS_H_
#define XCE_SCHEDULER_POLICY_ROUND_ROUND_LIMITS_H_

#include <cstddef>
#include <cstdint>

#include "scheduler/policy/placement/backfill.h"

namespace xce::sched {

struct RoundLimits {
  size_t max_dispatches = 256;  // what one command may carry
  // The round ends after this number of classes that do not fit, or of host checks. The second half
  // of each is shared equally among the users.
  size_t max_tries = 10'000;
  size_t max_looks = 400'000;
  size_t max_promise_looks = 200'000;  // for promises after the first, and for kept limits
  Backfill backfill = Backfill::kShortest;
  size_t max_candidates = 1000;   // classes of which the shortest backfills first
  size_t max_reservations = 100;  // of conservative backfill; jobs further behind have none
  bool preempt = true;
  // In a trial, a job starts as soon as room is made for it.
  bool starts_preemptors = false;
  int64_t eviction_ms = 40'000;  // until the controllers must have confirmed an eviction
  size_t max_evictors = 64;      // jobs for which one round preempts; the next follows at once
  size_t max_claims = 1024;      // jobs of one class that have room set aside at the same time
  // Hosts with possible victims that one round looks at, which costs some 30 ms (search_turns.h).
  size_t max_offers = 8'000;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_ROUND_ROUND_LIMITS_H_
