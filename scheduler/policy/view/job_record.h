// What the scheduler keeps of a job. PURE.
#ifndef XCE_SCHEDULER_POLICY_VIEW_JOB_RECORD_H_
#define XCE_SCHEDULER_POLICY_VIEW_JOB_RECORD_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "model/types/command.h"
#include "model/types/host_names.h"
#include "model/types/job.h"
#include "scheduler/policy/view/dependencies.h"
#include "scheduler/policy/view/job_index.h"

namespace xce::sched {

// Where a job is kept; tells what must be undone before its record changes.
enum class Place : uint8_t { kNowhere, kReady, kBlocked, kHeld, kParked, kHolding };

// How the tasks of other arrays stand for which a record's tasks wait one by one: the same for all.
struct Partners {
  DependencyVerdict verdict = DependencyVerdict::kMet;
  bool known = false;  // the one that decides
  friend bool operator!=(const Partners& a, const Partners& b) {
    return a.verdict != b.verdict || a.known != b.known;
  }
};

// Why a job may not start before its retry_ms.
enum class DelayCause : uint8_t { kBeginTime, kRetry, kPreemption };

// See Usage::spared_job().
inline constexpr uint8_t kManyPreemptions = 3;

// What a job's class does not show of its request, but decides the effect of a change.
struct Wording {
  uint32_t memory_per_cpu_mb = 0;
  uint32_t least_time_s = 0;  // that its warning signal and its minimum time allow
  bool has_memory = false;    // otherwise any change adds its queue's default
  bool has_task_count = false, has_max_nodes = false, has_min_cpus = false, has_task_gres = false;
};

// A job; or tasks of an array that wait and are alike (model/types/job.h). A task that starts has
// a record of its own.
struct JobRecord {
  JobId id = 0;
  uint32_t tasks = 1;
  JobId array_id = 0;
  ClassKey key;  // in its own queue, or in the one where a planned start puts it
  // Of a job with several queues: its class in each, beginning with the one in which it waits.
  // Otherwise null.
  std::shared_ptr<const std::vector<ClassKey>> queue_keys;
  JobState state = JobState::kPending;
  Place place = Place::kNowhere;
  Why why = Why::kNone;  // last published
  DeadDependency dead_dependency = DeadDependency::kCluster;
  DelayCause delay_cause = DelayCause::kBeginTime;
  Partners partners;
  uint32_t attempt = 0;
  uint32_t version = 0;  // Job::version
  uint32_t starts = 0;
  uint32_t seen = 0;         // retake in which it was last seen
  uint32_t refusals = 0;     // in a row
  uint32_t evicted = 0;      // the attempt that is to make room for others; 0: none
  uint64_t name_key = 0;     // hash of user and name, for singletons
  uint64_t reason_hash = 0;  // of the words last published; 0: none
  int64_t reason_ms = 0;
  int64_t submit_ms = 0;
  int64_t eligible_ms = 0;  // since when nothing but its turn, limits and hosts keep it waiting
  int64_t placed_ms = 0;
  int64_t start_ms = 0;
  int64_t running_ms = 0;       // its start as the controllers know it; 0: not yet
  int64_t checkpoint_ms = 0;    // its last one
  int64_t spared_until_ms = 0;  // after an eviction that the controllers did not carry out
  int64_t evicted_ends_ms = 0;
  int64_t preempted_ms = 0;      // when its grace period began
  uint64_t guaranteed_ppm = 0;   // what it counts against guarantees while it runs
  int64_t retry_ms = 0;          // not before: its own wish, a dependency's delay or a refusal
  int64_t charged_from_ms = 0;   // fair share counts it from then on, with charged_units
  double charged_units = 0;      // 0: it does not
  uint32_t held_s = 0;           // the least time that it holds its hosts before its grace period
  uint32_t suspended_s = 0;      // the length of its finished pauses
  uint32_t counted_limit_s = 0;  // in JobTable::longest_limit_s(); 0: it is not counted
  Member charged_to;
  bool step = false;             // runs inside another job: holds and counts nothing by itself
  bool paused = false;           // its end is unknown
  bool in_epilog = false;        // it has ended, and is about to release its hosts
  bool stopping = false;         // the controllers have ordered it to stop
  bool preempted = false;        // for that reason
  bool singleton = false;        // waits for others of its name and user
  bool restarts = true;          // after a preemption, or after the stop that is under way
  bool loses_place = false;      // in the queue, by a preemption
  uint8_t preemptions = 0;       // of its earlier attempts, counted up to kManyPreemptions
  uint8_t vain_preemptions = 0;  // see restart_delay.h
  Wording wording;
  Index modify_index = 0;
  std::vector<Alloc> allocs;
  Rare<std::vector<Alloc>> blocked;         // its footprint, if it is exclusive and holds hosts
  Rare<std::vector<uint32_t>> lent_cpus;    // per allocation
  Rare<std::string> placed_weights;         // see AttemptLog
  std::shared_ptr<Waits> waits;             // what it waits for, while the controllers say it waits
  std::shared_ptr<const Dispatch> planned;  // decided here, not confirmed

  JobId end() const { return id + tasks; }
  const std::vector<Alloc>& held() const { return planned ? planned->allocs : allocs; }
  const std::vector<Alloc>& footprint() const { return blocked.empty() ? held() : blocked.get(); }
  // Calls each(key) for every class in which it waits.
  template <typename Each>
  void each_key(Each each) const {
    if (!queue_keys) return each(key);
    for (const ClassKey& in_queue : *queue_keys) each(in_queue);
  }
  bool started() const {
    return starts > 0 || state == JobState::kRunning || state == JobState::kSuspended;
  }
};

// Whether what it runs now is to be stopped for others.
inline bool is_evicted(const JobRecord& job) {
  return job.evicted != 0 && job.evicted == job.attempt && !job.planned;
}

// Whether the running job is about to release its hosts.
inline bool is_leaving(const JobRecord& job) {
  return is_evicted(job) || job.stopping || job.in_epilog;
}

// A waiting job that starts before all others (expedite.h).
struct Expedited {
  HostNames kept_hosts;
  uint32_t host_count = 0;  // of its last attempt
  int64_t since_ms = 0;     // the end of that attempt
  std::string last_hosts;   // of that attempt, in the order of its ranks
};

using JobRecords = std::map<JobId, JobRecord>;  // by first ID

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_VIEW_JOB_RECORD_H_
