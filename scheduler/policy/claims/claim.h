// The only record of anything that is set aside for a waiting job. PURE.
//
// It names hosts instead of pointing to them, so that it can outlast a pass (View::claims()).
#ifndef XCE_SCHEDULER_POLICY_CLAIMS_CLAIM_H_
#define XCE_SCHEDULER_POLICY_CLAIMS_CLAIM_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "model/types/types.h"
#include "scheduler/policy/hosts/gpu_choice.h"
#include "scheduler/policy/hosts/host_profile.h"
#include "scheduler/policy/shares/running.h"

namespace xce::sched {

// Counts the jobs that a pass has considered. A claim binds the jobs of later turns.
using Turn = size_t;
inline constexpr Turn kBeforeAll = 0;

// The guarantee that covers a waiting job.
struct Entitlement {
  NameId account = 0;  // the lowest account whose guarantee covers the job; 0: none
  int depth = 0;       // of that account in the tree, from 1
};

struct Claim {
  enum Kind : uint8_t {
    kPreemption,  // room that victims, or jobs that stop anyway, are leaving
    kJoining,     // free room on hosts that have yet to join the primary
    kRestart,     // the healthy hosts of an expedited job (pass/expedite.h)
    kNewHosts,    // room that the job needs together with hosts of pools (later_hosts.h)
    kPromise,     // a backfill reservation: room that is free when running jobs have ended
    kLicenses,    // only licenses, for a job whose start is unknown
    kLimits,      // only a part of limits, for an overdue job (overdue.h)
  };

  struct Host {
    std::string name;
    uint32_t tasks = 1;
    std::optional<GpuChoice> cards;  // for which the victims were chosen
  };

  // A firm claim also binds the jobs of its own turn, and preemptors make room beside it.
  bool is_firm() const { return kind != kPromise; }
  // Whether the job needs nothing more to start.
  bool is_complete() const { return kind == kPreemption || kind == kJoining; }
  bool is_dated() const { return start_ms != kNever; }

  JobId job = 0;
  NameId queue = 0;  // in which it is to start
  Kind kind = kPromise;
  Turn turn = kBeforeAll;
  Entitlement entitlement;

  int64_t from_ms = 0;        // when the claim begins, and the victims are asked to stop
  int64_t start_ms = kNever;  // when the job starts at the latest
  int64_t due_ms = kNever;    // stopping jobs make room for it only if they have left by then
  int64_t until_ms = kNever;  // when its time limit ends
  int64_t ends_ms = kNever;   // and its grace period

  std::vector<Host> hosts;             // in the order of the job's ranks
  std::vector<std::string> vacated;    // see Selection
  std::vector<std::string> new_hosts;  // of pools, which do not run yet
  std::vector<JobId> victims;          // sorted; they have not been asked to stop yet

  std::vector<Holder> holders;        // of the limits against which `use` counts
  std::shared_ptr<const JobUse> use;  // null without holders
  NameId only_against = 0;            // if not 0, it binds only jobs entitled by this account
  uint64_t guaranteed_ppm = 0;        // what it takes of the guarantees of its accounts
};

// At most one per job.
using LastingClaims = std::map<JobId, Claim>;

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_CLAIMS_CLAIM_H_
