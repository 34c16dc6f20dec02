// What the rounds of an unfinished sweep remember (round/sweep_part.h). Otherwise it is empty.
// PURE.
#ifndef XCE_SCHEDULER_POLICY_VIEW_SWEEP_H_
#define XCE_SCHEDULER_POLICY_VIEW_SWEEP_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "model/types/command.h"
#include "scheduler/policy/hosts/host_pool.h"
#include "scheduler/policy/hosts/need.h"
#include "scheduler/policy/shares/fair_share.h"
#include "scheduler/policy/shares/lookup_map.h"
#include "scheduler/policy/shares/running.h"
#include "scheduler/policy/view/bookings.h"

namespace xce::sched {

using JobInQueue = std::pair<JobId, NameId>;

struct JobInQueueHash {
  size_t operator()(const JobInQueue& job) const { return job.first * 1'000'003 + job.second; }
};

// Valid only while the sweep is not outdated.
struct KeptPromise {
  std::vector<Share> hosts;
  std::vector<const HostSlot*> vacated;
  std::vector<JobId> victims;
  int64_t time_ms = 0, start_ms = 0;
};

// The first claim of a job in a sweep. Likewise.
struct FirstClaim {
  std::vector<Share> hosts;
  int64_t start_ms = 0;
};

// What is set aside for a job. Later rounds need not search for it.
struct KeptClaims {
  Booking room;         // from victims; without hosts if it has none
  int64_t time_ms = 0;  // at which they may be preempted
  std::vector<JobId> victims;
  std::vector<KeptPromise> promises;
  std::vector<uint32_t> promised_hosts;  // their numbers
  bool has_licenses = false;             // until an unknown time
  std::shared_ptr<const JobUse> part_of_limits;
  JobId limit_keeper = 0;  // whose part of a limit has refused it, although it has a guarantee
};

// What a start counts for its user's fair share, per unit, in the sweep that makes it: so that one
// sweep over an empty cluster does not give all of it to one user.
inline constexpr int64_t kChargeAtStartS = 60;

struct Sweep {
  enum class Outcome : uint8_t {
    kPassed,    // the job waits, and nothing is set aside for it
    kDeferred,  // it has room, but waits for its turn to backfill
    kKeeps,     // it waits, and affects later jobs
    kFollows,   // the same, but behind another job of its class, so it has not been tried
  };
  struct FreeRoom {
    Amounts amounts;
    bool is_idle = false;
  };

  bool has_passed(const JobInQueue& job) const {
    const auto found = visited.find(job);
    return found != visited.end() && found->second == Outcome::kPassed;
  }

  bool is_open = false;
  uint64_t news = 0;                        // View::news() when it began
  std::optional<uint64_t> news_of_restart;  // if it replaces one: see SweepPart::restart()
  LookupMap<JobInQueue, Outcome, JobInQueueHash> visited;
  std::map<JobInQueue, KeptClaims> kept;
  std::map<JobInQueue, size_t> places;  // in the order of their turns, of the jobs not passed
  std::map<JobInQueue, size_t> served;  // the first place after a job has got its booked room
  std::map<JobInQueue, FirstClaim> first_claims;
  std::set<JobId> started;
  std::vector<FreeRoom> refused_room;   // that the passed jobs could not use, by HostSlot::number
  Amounts refused_licenses;             // likewise
  std::map<Holder, Use> refusing_uses;  // of the limits that they wait for
  std::map<Member, double> charges;     // see Ranking::charge()
  int64_t charged_ms = 0;               // when the first of them was made
  int64_t backlog_ms = 0;               // when it began; its own decisions change that
  std::optional<int32_t> lowest_queue;  // likewise; see PreemptionRights
  // For jobs with several queues, whose turn in a later one may find free room. Noted in the view.
  std::vector<Eviction> held_evictions;
  bool has_decisions = false, has_backfilled = false, has_held_back = false;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_VIEW_SWEEP_H_
