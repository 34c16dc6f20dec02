// The parts of hosts and the licenses that one round sets aside for waiting jobs. PURE.
//
// A claim gives a job its need on a host from some time on. A *firm* claim is for room that the job
// is about to get: by preemption, or together with the hosts of a pool. A *promise* is for room
// that is freed when running jobs end. One rule protects both: a later job may take room only if
// each claim that it would outlast still fits at its own time.
#ifndef XCE_SCHEDULER_POLICY_ROUND_CLAIMS_H_
#define XCE_SCHEDULER_POLICY_ROUND_CLAIMS_H_

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "scheduler/policy/placement/plan.h"
#include "scheduler/policy/placement/selector.h"
#include "scheduler/policy/round/candidate.h"
#include "scheduler/policy/shares/lookup_map.h"

namespace xce::sched {

// Where and when a waiting job can start, and which jobs it must preempt for that.
struct Proposal {
  Selection hosts;
  std::vector<const JobRecord*> victims;  // none: the room is freed anyway
  int64_t time_ms = 0;                    // from which all victims may be preempted
  // By which they have left. kNever: the time is unknown, and the hosts drain from time_ms on.
  int64_t start_ms = 0;
};

struct RoomClaim {
  JobId job = 0;
  Turn turn = kBeforeAll;
  Need need;
  int64_t from_ms = 0;
  int64_t due_ms = kNever;    // jobs that are stopping make room for it if they are gone by then
  int64_t until_ms = kNever;  // when the job's time limit will end
  int64_t ends_ms = kNever;   // and its grace period
  bool is_firm = true;
  std::vector<JobId> victims;  // on this host, and not yet asked to stop
  bool is_further = false;     // the job has an earlier claim
  NameId queue = 0;            // in which the job is to start
};

// Like Permits, for a job that takes the place of its victims.
using RoomPermits =
    std::function<bool(const HostSlot&, const Need&, const std::vector<const JobRecord*>& victims)>;

// Whether the hold ends by that time without a further preemption.
bool is_gone_by(const Hold& hold, int64_t time_ms);

// Whether `where` and `permits` accept each of the job's hosts.
bool is_permitted(const ClassKey& key, const Selection& hosts, const Where& where,
                  const Permits& permits);

// A job that asks for room.
struct Newcomer {
  const Candidate& job;
  int64_t from_ms, ends_ms;  // ends_ms 0: unknown
  bool takes_free_room;      // otherwise its source has left room for the firm claims up to from_ms
  const std::vector<const JobRecord*>& victims;
};

class Claims {
 public:
  // The view must outlive it.
  Claims(const View& view, int64_t now_ms) : view_(view), now_ms_(now_ms) {}

  // The job claims those hosts and its licenses. If its limits depend on the types of its GPUs, it
  // claims particular types (freed_cards.h).
  void add(const Candidate& job, const Proposal& way, bool is_firm);
  // The job is about to get a host in this rack, which may still be booting.
  void add_rack(const Candidate& job, const std::string& location, int64_t from_ms);
  void remove(JobId id);
  bool has(JobId id) const { return hosts_of_.count(id) != 0; }
  // Its elements stay in place when claims are added.
  const std::list<RoomClaim>& on(const HostSlot& host) const;
  std::set<std::string> promised_hosts_of(JobId id) const;
  bool has_firm_claim_on(const HostSlot& host) const;
  // The hosts over time, less the claims that bind this job.
  Future future_for(const Candidate& job) const;
  // When all these hosts have room for the job beside those claims, or kNever.
  int64_t first_time_on(const Selection& hosts, const Candidate& job) const;

  // The job whose claim would no longer fit if the newcomer got this need, or 0. The host may be
  // HostPool::licenses().
  JobId blocker_on(const HostSlot& host, const Need& need, const Newcomer& newcomer) const;
  // The job that another one would lock out by having this rack to itself until ends_ms, or 0.
  JobId blocker_of_rack(const std::string& location, int64_t ends_ms, const Candidate& job) const;

 private:
  void add_to(Future* future, const HostSlot& host, const Candidate& job) const;
  bool still_fits(const RoomClaim& claim, const HostSlot& host, const Need& need,
                  const Newcomer& newcomer) const;

  const View& view_;
  const int64_t now_ms_;
  LookupMap<const HostSlot*, std::list<RoomClaim>> claims_;
  std::map<JobId, std::vector<const HostSlot*>> hosts_of_;
  std::map<std::string, std::map<JobId, RoomClaim>> racks_;  // by location
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_ROUND_CLAIMS_H_
