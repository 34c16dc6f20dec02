// All claims of one pass, by job, host, limit and guarantee. PURE.
//
// One rule protects them: a later job may take room only if each claim that it would outlast still
// fits at its own time. blocker_on() applies it to hosts and licenses, and limit_use.h to limits.
#ifndef XCE_SCHEDULER_POLICY_CLAIMS_CLAIM_TABLE_H_
#define XCE_SCHEDULER_POLICY_CLAIMS_CLAIM_TABLE_H_

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <vector>

#include "scheduler/policy/claims/candidate.h"
#include "scheduler/policy/placement/selector.h"
#include "scheduler/policy/placement/timeline.h"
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

// Like Permits, for a job that takes the place of its victims.
using RoomPermits =
    std::function<bool(const HostSlot&, const Need&, const std::vector<const JobRecord*>& victims)>;

// Whether the hold ends by that time without a further preemption.
bool is_gone_by(const Hold& hold, int64_t time_ms);

// Whether `where` and `permits` accept each of the job's hosts.
bool is_permitted(const ClassKey& key, const Selection& hosts, const Where& where,
                  const Permits& permits);

// Whether the job must leave room for the claim.
bool binds(const Claim& claim, const Candidate& job);

// The claim for a proposal, without limits.
Claim make_claim(const View& view, Claim::Kind kind, const Candidate& job, const Proposal& way);

// The class in which the claim's job waits, or null if it no longer does.
const ClassKey* key_of(const View& view, const Claim& claim);

// The claim's hosts in this view. Empty if one is no longer usable.
Selection hosts_of(const View& view, const ClassKey& key, const Claim& claim);

// A job that asks for room.
struct Newcomer {
  const Candidate& job;
  int64_t from_ms, ends_ms;  // ends_ms 0: unknown
  bool takes_free_room;      // otherwise its source has left room for the firm claims up to from_ms
  const std::vector<const JobRecord*>& victims;
};

// What a claim takes of one host, or of the licenses.
struct HostClaim {
  const Claim* claim;
  Need need;
  bool is_further;  // the job has an earlier claim, and will use only one
};

class ClaimTable {
 public:
  using Claims = std::vector<const Claim*>;

  // The view must outlive it.
  ClaimTable(const View& view, int64_t now_ms) : view_(view), now_ms_(now_ms) {}

  // `way` must be that of make_claim(). The job claims its licenses too, and particular types of
  // GPU if its limits depend on them (freed_cards.h).
  void add(Claim claim, const ClassKey& key, const Proposal& way);
  // Takes back those of the job's claims for which `is_removed` is true.
  void remove(JobId id, const std::function<bool(const Claim&)>& is_removed);

  // In the order in which they were added.
  const Claims& of(JobId id) const;
  const Claims& of_kind(Claim::Kind kind) const;
  const Claims& under(const Holder& holder) const;
  // Its elements stay in place when claims are added. The host may be HostPool::licenses().
  const std::list<HostClaim>& on(const HostSlot& host) const;

  bool has(JobId id) const { return !of(id).empty(); }
  bool has(JobId id, Claim::Kind kind) const;
  bool has_limits() const { return !by_holder_.empty(); }
  bool has_firm_claim_on(const HostSlot& host) const;
  // The job's claim that is_complete(), or null.
  const Claim* complete_claim_of(JobId id) const;

  // What complete claims take of a guarantee, apart by whether they have begun.
  struct Guaranteed {
    uint64_t now_ppm = 0, later_ppm = 0;
  };
  Guaranteed guaranteed(const Guarantee& guarantee) const;

  // The hosts over time, less the claims that bind this job.
  Future future_for(const Candidate& job) const;
  // The job whose claim would no longer fit if the newcomer got this need, or 0.
  JobId blocker_on(const HostSlot& host, const Need& need, const Newcomer& newcomer) const;

 private:
  struct Entry {
    Claim claim;
    std::vector<const HostSlot*> hosts;
    std::vector<Guarantee> guarantees;
  };

  void check_invariants(const Claim& claim) const;
  void add_hosts(Entry* entry, const ClassKey& key, const Proposal& way);
  uint64_t& sum_of(const Guarantee& guarantee, const Claim& claim);
  bool still_fits(const HostClaim& own, const HostSlot& host, const Need& need,
                  const Newcomer& newcomer) const;

  const View& view_;
  const int64_t now_ms_;
  std::multimap<JobId, Entry> entries_;
  std::map<JobId, Claims> by_job_;
  std::map<Claim::Kind, Claims> by_kind_;
  std::map<Holder, Claims> by_holder_;
  LookupMap<const HostSlot*, std::list<HostClaim>> by_host_;
  std::map<Guarantee, Guaranteed> by_guarantee_;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_CLAIMS_CLAIM_TABLE_H_
