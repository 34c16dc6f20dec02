// The parts of hosts that waiting jobs are about to get in one round, by preemption or together
// with the hosts of a pool. PURE.
#ifndef XCE_SCHEDULER_POLICY_ROUND_CLAIMS_H_
#define XCE_SCHEDULER_POLICY_ROUND_CLAIMS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "scheduler/policy/placement/selector.h"
#include "scheduler/policy/round/candidate.h"

namespace xce::sched {

struct RoomClaim {
  JobId job = 0;
  Turn turn = kBeforeAll;
  Need need;
  int64_t from_ms = 0;
  int64_t due_ms = 0;          // see Candidate::room_due_ms
  int64_t until_ms = 0;        // when the job's time limit will end
  std::vector<JobId> victims;  // on this host, and not yet asked to stop
};

struct Preemption {
  Selection hosts;
  std::vector<const JobRecord*> victims;  // none: the room is already being freed
  int64_t time_ms = 0;                    // from which all victims may be preempted
  int64_t start_ms = 0;                   // by which they have left
};

// Like Permits, for a job that takes the place of its victims.
using RoomPermits =
    std::function<bool(const HostSlot&, const Need&, const std::vector<const JobRecord*>& victims)>;

// Whether the hold ends by that time without a further preemption.
bool is_gone_by(const Hold& hold, int64_t time_ms);

class Claims {
 public:
  explicit Claims(int64_t now_ms) : now_ms_(now_ms) {}

  // With `by_type`, the job claims particular types of GPU (freed_cards.h).
  void add(const Candidate& job, const Selection& hosts, int64_t from_ms, int64_t until_ms,
           const std::vector<const JobRecord*>& victims, bool by_type = false);
  // The job is about to get a host in this rack, which may still be booting.
  void add_rack(const Candidate& job, const std::string& location, int64_t from_ms);
  void remove(JobId id);
  const std::vector<RoomClaim>& on(const HostSlot& host) const;

  // The job whose room another one would take if it started now and ended at ends_ms (0: unknown),
  // or 0.
  JobId blocker_on(const HostSlot& host, const Need& need, int64_t ends_ms,
                   const Candidate& job) const;
  // The same for a job that gets its room from running jobs at start_ms. Claims up to that time do
  // not block it, because it must make room beside them.
  JobId later_blocker_on(const HostSlot& host, int64_t start_ms, int64_t ends_ms) const;
  // The job that another one would lock out by having this rack to itself until ends_ms, or 0.
  JobId blocker_of_rack(const std::string& location, int64_t ends_ms, const Candidate& job) const;

 private:
  const int64_t now_ms_;
  std::map<uint32_t, std::vector<RoomClaim>> claims_;  // by HostSlot::number
  std::multimap<JobId, uint32_t> hosts_of_;
  std::map<std::string, std::map<JobId, RoomClaim>> racks_;  // by location
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_ROUND_CLAIMS_H_
