// One round of scheduling: which waiting jobs start now, and where. PURE; the time is passed in.
//
// Jobs come in the order of ranking.h. The first job that must wait for a set of hosts gets a
// promise, and later jobs start only where they do not delay it (promises.h, plan.h). A job that
// waits for a limit holds up no other job until it is overdue (kept_quotas.h).
#ifndef XCE_SCHEDULER_POLICY_ROUND_ROUND_H_
#define XCE_SCHEDULER_POLICY_ROUND_ROUND_H_

#include <cstdint>
#include <vector>

#include "libxce/model/command.h"
#include "scheduler/policy/placement/backfill.h"
#include "scheduler/policy/round/class_walk.h"
#include "scheduler/policy/round/quotas.h"
#include "scheduler/policy/view/view.h"

namespace xce::sched {

struct RoundLimits {
  size_t max_dispatches = 256;  // what one command may carry
  // The round ends when so many kinds of jobs did not fit, or hosts were looked at so often: it
  // costs some 50 ms then. Those that were not looked at have their turn when those before them
  // have started.
  size_t max_tries = 10'000;
  size_t max_looks = 400'000;
  size_t max_promise_looks = 200'000;  // for promises after the first, and for kept limits
  Backfill backfill = Backfill::kShortest;
  size_t max_candidates = 1000;  // classes of which the shortest backfills first
  size_t max_reservations = 100;  // of conservative backfill; jobs further behind have none
  bool preempt = true;
  int64_t eviction_ms = 40'000;   // until a job that is to make room is gone, at the latest
  size_t max_evictors = 64;       // waiting jobs for which room is made at once,
  size_t max_offers = 8'000;      // in as many looks at a host as cost some 30 ms
};

struct RoundResult {
  std::vector<Dispatch> dispatches;  // already started in the view
  std::vector<Eviction> evictions;   // running jobs that make room (preempt.h)
  bool more = false;                 // the budget for starts is used up: ask again at once
  size_t backfilled = 0;             // dispatches that passed a job which waits for hosts
  size_t tries = 0;                  // kinds of jobs looked at
};

// Starts in the view whatever can start, and returns it.
RoundResult run_round(View* view, int64_t now_ms, const RoundLimits& limits = {});

// The job that any scheduler with this view would start at once, or 0. A standby that sees the same
// one for long knows that the active scheduler does not work.
JobId first_startable(const View& view, int64_t now_ms);

// What there was no room for: what asks for as much or more need not be tried. Holds as long as no
// room is made.
class Failures {
 public:
  void note(const ClassKey& key, const Where& where);
  bool covers(const ClassKey& key) const;

 private:
  struct Failure {
    Demand asks;
    bool only_there = false;  // says nothing about jobs that may run elsewhere, or with other terms
    bool by_racks = false;    // says nothing about other numbers of hosts, or other rack options
  };
  static bool implies(const Failure& failed, const Demand& asks);
  static constexpr size_t kMost = 32;
  std::vector<Failure> smallest_;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_ROUND_ROUND_H_
