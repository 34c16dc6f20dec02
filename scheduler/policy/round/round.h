// One round of scheduling: which waiting jobs start now, where, and which running jobs make room.
// PURE; the time is passed in.
//
// Jobs come in the order of ranking.h. Each starts if the schedule lets it (schedule.h). Otherwise it
// preempts if it can (preempt.h), or else the first job that must wait for a set of hosts gets a
// promise. A job that waits for a limit holds up no other job until it is overdue.
#ifndef XCE_SCHEDULER_POLICY_ROUND_ROUND_H_
#define XCE_SCHEDULER_POLICY_ROUND_ROUND_H_

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "model/types/command.h"
#include "scheduler/policy/round/class_walk.h"
#include "scheduler/policy/round/round_limits.h"
#include "scheduler/policy/view/view.h"

namespace xce::sched {

// Waiting jobs, with the hosts of their promises.
using Keepers = std::map<JobId, std::set<std::string>>;

struct RoundResult {
  std::vector<Dispatch> dispatches;  // already started in the view
  std::vector<Eviction> evictions;   // already noted in the view
  bool more = false;                 // a budget is used up: ask again at once
  bool is_unfinished = false;        // further rounds may decide more (sweep_part.h)
  bool held_back = false;            // a job waits only for an earlier one
  Keepers keepers;                   // those earlier jobs; only in a trial
  size_t backfilled = 0;             // dispatches that passed a job which waits for hosts
  size_t tries = 0;                  // kinds of jobs looked at
  size_t work = 0;                   // in looks at a host
};

class Claims;
using SeesClaims = std::function<void(const Claims&)>;

// Starts in the view whatever can start, and returns it. `before_start`, unless it is empty, sees
// what is set aside for waiting jobs before each start in the order of the round.
RoundResult run_round(View* view, int64_t now_ms, const RoundLimits& limits = {},
                      const SeesClaims& before_start = {});

// The same round, but nothing starts or stops. Calls each(class, its first job, the rule that refuses
// it) in the order of the round, until that returns false. Returns the work.
using EachRefusal = std::function<bool(const JobClass&, JobId, const Refusal&)>;
// During those calls, `promised_ms` can return a job's latest start, or 0 if that is not known.
using PromisedStart = std::function<int64_t(JobId)>;
size_t judge_waiting(View* view, int64_t now_ms, const RoundLimits& limits, const EachRefusal& each,
                     PromisedStart* promised_ms = nullptr);

// The job that any scheduler with this view would start at once, or 0. A standby that sees the same
// one for long knows that the active scheduler does not work.
JobId first_startable(View& view, int64_t now_ms);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_ROUND_ROUND_H_
