// The settings and bounds of one round. PURE.
#ifndef XCE_SCHEDULER_POLICY_ROUND_ROUND_LIMITS_H_
#define XCE_SCHEDULER_POLICY_ROUND_ROUND_LIMITS_H_

#include <cstddef>
#include <cstdint>

#include "scheduler/policy/placement/backfill.h"

namespace xce::sched {

struct RoundLimits {
  Backfill backfill = Backfill::kShortest;
  // These three are rules of the manual.
  size_t max_candidates = 1000;   // classes of which the shortest backfills first
  size_t max_reservations = 100;  // of conservative backfill; jobs further behind have none
  size_t max_claims = 1024;       // jobs of one class that have room set aside at the same time
  bool preempt = true;
  // In a trial, a job starts as soon as room is made for it.
  bool starts_preemptors = false;
  int64_t eviction_ms = 40'000;  // until the controllers must have confirmed an eviction

  // Each of these only pauses the sweep until the next round (sweep_part.h).
  size_t max_dispatches = 256;         // what one command may carry
  size_t max_evictors = 64;            // jobs for which one round preempts
  size_t max_tries = 5'000;            // classes that do not start
  size_t max_looks = 400'000;          // at hosts, for those
  size_t max_promise_looks = 200'000;  // the same for promises
  size_t max_offers = 8'000;           // hosts with possible victims, which cost some 30 ms
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_ROUND_ROUND_LIMITS_H_
