// Jobs that could start now, in the order in which they should. PURE.
//
// Jobs that are alike (same queue, user, priority and needs) form a class: when one of them cannot
// start in a round, none can. A round therefore looks at the head of each class only, so that it
// costs in proportion to what starts and to how many kinds of jobs wait, not to how many jobs do.
// The waiting tasks of an array are one record.
#ifndef XCE_SCHEDULER_POLICY_VIEW_JOB_INDEX_H_
#define XCE_SCHEDULER_POLICY_VIEW_JOB_INDEX_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "model/fit/time_limit.h"
#include "model/types/job.h"
#include "scheduler/policy/hosts/host_pool.h"
#include "scheduler/policy/shares/fair_share.h"
#include "scheduler/policy/shares/lookup_map.h"

namespace xce::sched {

// The last criterion of the order of jobs. The smaller one goes first.
using Arrival = std::tuple<JobId, int64_t, JobId>;

// Where a job waits that has lost its place in the queue.
struct Requeued {
  JobId behind_job = 0;  // AttemptLog::behind_job; 0: it has its original place
  int64_t time_s = 0;    // orders the jobs that are behind the same job

  Arrival arrival(JobId id) const {
    return behind_job == 0 ? Arrival{id, -1, id} : Arrival{behind_job, time_s, id};
  }
};

struct ClassKey : Demand {
  NameId queue = 0, qos = 0, user = 0, account = 0;
  int64_t negated_priority = 0;  // of the jobs, not of queue and QOS
  uint32_t time_limit_s = 0;     // 0: see default_time
  uint32_t min_time_s = 0;       // to which backfill may lower that; 0: it may not
  uint32_t grace_s = 0;          // Recovery::grace_s
  JobId limited_array = 0;       // the array, if it has a limit of its own
  uint32_t array_limit = 0;
  fit::DefaultTime default_time = fit::DefaultTime::kNever;
  bool admin_time_limit = false;  // AttemptLog::admin_time_limit
  bool any_access = false;        // needs_no_access()
  bool other_queue = false;       // the jobs also wait in their own queue, in another class
  Requeued requeued;
  // If age counts: the second at which the jobs became eligible, unless that was their submission.
  int64_t late_s = 0;

  Exclusivity exclusivity() const {
    if (racks.exclusive) return Exclusivity::kRacks;
    return need.exclusive ? Exclusivity::kHosts : Exclusivity::kNone;
  }
  // Whether it has no generic resources, licenses, parts, reservation or limit of an array.
  bool is_plain() const;
  // The least that it gets of GPUs, in millionths. A shard counts as one millionth.
  uint64_t gpu_ppm() const;
  // What a budget must cover: the time limit and the grace period. 0: there is no limit.
  uint64_t budgeted_s() const { return time_limit_s == 0 ? 0 : uint64_t{time_limit_s} + grace_s; }
};
bool operator<(const ClassKey& a, const ClassKey& b);
inline bool operator==(const ClassKey& a, const ClassKey& b) { return !(a < b) && !(b < a); }

struct ClassKeyHash {
  size_t operator()(const ClassKey& key) const;
};

struct Waiter {  // a record
  uint32_t tasks = 1;
  int64_t eligible_ms = 0;
};

struct JobClass {
  const ClassKey* key = nullptr;
  absl::btree_map<JobId, Waiter> waiting;  // by the first id of each record
};

// The first job of a class. It repeats what the order of jobs needs, because a round reads all heads.
struct Head {
  const JobClass* cls = nullptr;
  JobId id = 0;
  int64_t eligible_ms = 0;
  uint64_t nodes = 0, cpus = 0, gpu_ppm = 0;
};

// Where a walk over a queue's classes stands.
struct Position {
  int64_t negated_priority = INT64_MIN;
  Arrival arrival;
  friend bool operator<(const Position& a, const Position& b) {
    return std::tie(a.negated_priority, a.arrival) < std::tie(b.negated_priority, b.arrival);
  }
};

// Classes that are served in the order of their heads: what a user has in one queue, QOS and account.
struct Line {
  NameId queue = 0, qos = 0;
  Member member;
  bool in_reservation = false;  // its jobs name one
  friend bool operator<(const Line& a, const Line& b) {
    return std::tie(a.queue, a.qos, a.member, a.in_reservation) <
           std::tie(b.queue, b.qos, b.member, b.in_reservation);
  }
};

inline Line line_of(const ClassKey& key) {
  return {key.queue, key.qos, {key.user, key.account}, key.need.owner.reservation != 0};
}

// Bounds on all heads of a line, so that a round need not read each of them (order/ranking.h).
struct LineBounds {
  std::pair<uint64_t, Index> made_at;  // HostPool::changes() and SiteRules::index()
  Head least, most;                    // each field on its own
  uint64_t least_cpu_ppm = UINT64_MAX, least_gpu_ppm = UINT64_MAX;  // against a guarantee
  // Whether all classes are plain. Each then needs at least one of these sizes on a host.
  bool is_plain = true;
  std::vector<HostSize> smallest;
};

class JobIndex {
 public:
  void add(const ClassKey& key, JobId id, const Waiter& waiter);
  // A class that becomes empty stays valid until erase_empty_classes(), so that a round can keep pointers to it.
  void remove(const ClassKey& key, JobId id);
  void erase_empty_classes();
  struct Heads : absl::btree_map<Position, Head> {
    mutable std::optional<LineBounds> bounds;  // a cache, which is empty after a change
  };
  // Lines that have waiting jobs.
  const std::map<Line, Heads>& lines() const { return heads_; }
  size_t size() const { return size_; }  // records
  // The fewest CPUs that any of them needs on a host.
  uint32_t least_cpus() const { return classes_by_cpus_.empty() ? UINT32_MAX : classes_by_cpus_.begin()->first; }

 private:
  LookupMap<ClassKey, JobClass, ClassKeyHash> classes_;
  std::map<Line, Heads> heads_;
  std::set<const ClassKey*> emptied_;
  std::map<uint32_t, size_t> classes_by_cpus_;  // that have jobs
  size_t size_ = 0;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_VIEW_JOB_INDEX_H_
