// One host as it will be at some time, less the firm claims of waiting jobs, and the cheapest
// way to make more room there. PURE.
#ifndef XCE_SCHEDULER_POLICY_CLAIMS_ROOM_H_
#define XCE_SCHEDULER_POLICY_CLAIMS_ROOM_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <vector>

#include "scheduler/policy/claims/claim_table.h"

namespace xce::sched {

// What preempting a running job costs (preempt/loss.h).
struct Loss {
  int32_t queue_priority = 0;  // jobs of lower queues go first
  // From 0 to 3: the job's account falls below its guarantee (1), and the job does not restart (2).
  int64_t harm = 0;
  int64_t unsaved_ms = 0;  // since its start or its last checkpoint
  int64_t work = 0;        // that time, multiplied by its billing units
};

class Room {
 public:
  // Returns nothing for a job that must stay.
  using LossOf = std::function<std::optional<Loss>(const JobRecord&)>;
  struct Eviction {
    std::vector<const JobRecord*> victims;  // none: there is room already
    int64_t lost_work = 0;
  };

  // For the job `id`, whose own holds and claims do not count. Its time limit ends at until_ms.
  Room(const HostSlot& host, const ClaimTable& claims, JobId id, int64_t time_ms, int64_t until_ms);

  // What it takes to make room for the need, or nothing if there is no way.
  std::optional<Eviction> make_room(const Need& need, const LossOf& loss_of) const;
  // The number of the job's tasks for which room can be made.
  uint32_t tasks(const Demand& asks, const LossOf& loss_of) const;
  // The job is evicted.
  void remove(JobId id);
  bool fits(const Need& need) const { return fits(need, {}); }
  // The generic resources that a need gets from this room.
  std::vector<Gres> choose(const Need& need) const;

 private:
  struct Held {
    JobId id;
    const Hold* hold;
  };
  struct Victim {
    const JobRecord* job;
    Loss loss;
  };
  std::vector<Victim> candidates(const LossOf& loss_of) const;
  std::optional<Eviction> evict_in_order(const Need& need, const std::vector<Victim>& order) const;
  bool fits(const Need& need, const std::set<JobId>& victims) const;

  const HostSlot* host_;
  int64_t time_ms_, until_ms_;
  std::vector<Held> holds_;  // except those of jobs on their way out
  std::vector<const Need*> claims_;
  bool claimed_whole_ = false;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_CLAIMS_ROOM_H_
