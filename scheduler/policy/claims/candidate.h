// A waiting job in one of its queues, and the rule that refuses it. PURE.
#ifndef XCE_SCHEDULER_POLICY_CLAIMS_CANDIDATE_H_
#define XCE_SCHEDULER_POLICY_CLAIMS_CANDIDATE_H_

#include <cstdint>

#include "scheduler/policy/claims/claim.h"
#include "scheduler/policy/limits/quotas.h"

namespace xce::sched {

struct Candidate {
  JobId id = 0;
  const ClassKey* key = nullptr;  // valid for the pass
  Turn turn = kBeforeAll;
  Entitlement entitlement;
  int64_t eligible_ms = 0;
  int64_t room_due_ms = 0;    // by which its victims have left, if it has preempted any
  int64_t not_before_ms = 0;  // until when a limit refuses it
};

struct Refusal {
  enum Rule : uint8_t {
    kNone,
    kLimit,
    kKeptLimit,     // the rest of a limit is kept for `job`, until `time_ms` if that is not 0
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

inline bool needs_several_hosts(const ClassKey& key) {
  return key.nodes > 1 || key.shape() != nullptr;
}

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_CLAIMS_CANDIDATE_H_
