// A waiting job in one of its queues, and the rule that refuses it. PURE.
#ifndef XCE_SCHEDULER_POLICY_ROUND_CANDIDATE_H_
#define XCE_SCHEDULER_POLICY_ROUND_CANDIDATE_H_

#include <cstddef>
#include <cstdint>

#include "scheduler/policy/round/guarantees.h"
#include "scheduler/policy/round/quotas.h"

namespace xce::sched {

// Counts the jobs that a round has considered. What is set aside in one turn binds the later ones.
using Turn = size_t;
inline constexpr Turn kBeforeAll = 0;

struct Candidate {
  JobId id = 0;
  const ClassKey* key = nullptr;  // valid for the round
  Turn turn = kBeforeAll;
  Claim claim;
  int64_t eligible_ms = 0;
  int64_t room_due_ms = 0;  // Booking::due_ms, if jobs have been preempted for it
};

struct Refusal {
  enum Rule : uint8_t {
    kNone,
    kLimit,
    kKeptLimit,     // the rest of a limit is kept for `job`
    kLicenses,      // too few are free
    kKeptLicenses,  // for `job`
    kHosts,         // too few have room, or reservations exclude them
    kKeptHosts,     // for `job`
    kRoomIsMade,    // it waits for other jobs to stop
    kMinRunTime,    // it can preempt other jobs at `time_ms`
  } rule = kNone;
  JobId job = 0;
  Limit limit = {};  // with kLimit and kKeptLimit
  int64_t time_ms = 0;

  explicit operator bool() const { return rule != kNone; }
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_ROUND_CANDIDATE_H_
