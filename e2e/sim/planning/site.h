// Generated sites: a few hosts, settings that mix the scheduler's features, and jobs. PURE.
#ifndef XCE_E2E_SIM_PLANNING_SITE_H_
#define XCE_E2E_SIM_PLANNING_SITE_H_

#include <cstdint>
#include <vector>

#include "model/types/command.h"
#include "model/types/topology.h"

namespace xce::planning {

// Every time in a site is a multiple of the tick after the beginning.
inline constexpr int64_t kBeginningMs = 1'800'000'000'000, kTickMs = 10'000;
inline constexpr int64_t kNoTime = INT64_MAX;

struct SiteJob {
  int64_t submit_ms = 0;
  int64_t release_ms = 0;  // of a job that is submitted on hold
  int64_t run_ms = 0;      // 0: it uses its time limit and its grace period
  JobSpec spec;            // its dependencies name places in Site::jobs
  int64_t unlimit_ms = 0;  // when an administrator removes its time limit; 0: never
};

// An administrator sets the default and maximum time of a queue.
struct TimeChange {
  int64_t time_ms = 0;
  Queue queue;
};

struct HostChange {
  // A host that fails loses its jobs and is removed, until it joins again.
  enum Kind : uint8_t { kDrain, kResume, kFail, kJoin } kind = kDrain;
  int64_t time_ms = 0;
  size_t host = 0;  // its place in Site::hosts
};

// The scheduler's settings, as in its section of the manual.
struct SiteOrder {
  enum Backfill : uint8_t { kNone, kEasy, kShortest, kConservative } backfill = kShortest;
  bool fair_share = false, smallest_first = false;
  int64_t overdue_after_s = 604'800;
  uint32_t age_weight = 0, qos_weight = 0, size_weight = 0, fair_share_weight = 0;
  int64_t max_age_s = 1000;
  int64_t half_life_ms = int64_t{3650} * 86'400'000;

  bool has_weights() const {
    return (age_weight | qos_weight | size_weight | fair_share_weight) != 0;
  }
};

struct Site {
  std::vector<HostAttrs> hosts;
  std::vector<Queue> queues;
  std::vector<Policy> policies;  // in an order in which they can be created
  std::vector<Reservation> reservations;
  std::vector<SiteJob> jobs;  // by the time of submission
  std::vector<TimeChange> time_changes;
  std::vector<HostChange> host_changes;
  std::vector<HostWeight> weights;  // of one host each
  SiteOrder order;
  int64_t restart_ms = 0;          // of the scheduler; 0: never
  bool interrupts_passes = false;  // each decision ends its pass
  bool awaits_rounds = false;      // victims stop and pools plan only once the rounds have settled
  bool is_large = false;           // too large to try every set of hosts, or to check every job
  bool is_predictable = false;     // all jobs use their time limits, and there is no pool
  bool reverses_hosts = false;     // the scheduler learns of them against the order of their names
  bool has_dry_runs = false;       // before the submissions
  bool follows_suggestions = false;  // see suggestion_run.h
};

std::vector<uint32_t> first_indices(size_t tasks);  // of an array
// Adds the command, and the IDs of the user.
void complete_submission(JobSpec* spec);
// Estimates assume it too.
inline bool awaits_rounds(const Site& site) { return site.awaits_rounds || site.is_predictable; }

Site generate_site(uint64_t seed);

}  // namespace xce::planning

#endif  // XCE_E2E_SIM_PLANNING_SITE_H_
