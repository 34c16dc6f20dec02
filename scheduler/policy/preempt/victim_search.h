// Finds hosts for one job, and the running jobs that must leave them at one time. PURE.
//
// Whether a guarantee protects a job depends on the other victims of its account. If the cheapest
// victims are too many, the search spares one of them after the other, and tries again.
#ifndef XCE_SCHEDULER_POLICY_PREEMPT_VICTIM_SEARCH_H_
#define XCE_SCHEDULER_POLICY_PREEMPT_VICTIM_SEARCH_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "scheduler/policy/claims/room.h"
#include "scheduler/policy/limits/quotas.h"
#include "scheduler/policy/preempt/loss.h"
#include "scheduler/policy/preempt/rights.h"

namespace xce::sched {

struct Victims {
  Selection hosts;
  std::vector<const JobRecord*> jobs;  // by ID
  int64_t lost_work = 0;
};

class VictimSearch {
 public:
  struct Context {
    const View& view;
    const PreemptionRights& rights;
    const Guarantees& guarantees;
    const ClaimTable& claims;
    const UseOfHolder& used;  // of the job's limits
  };

  // The job's time limit ends at until_ms. After `most_offers` it tries no further combinations.
  // It spares the jobs that need too_long_ms or more to leave.
  VictimSearch(const Context& context, const Candidate& job, int64_t time_ms, int64_t until_ms,
               size_t most_offers, int64_t too_long_ms)
      : context_(context),
        job_(job),
        time_ms_(time_ms),
        until_ms_(until_ms),
        most_offers_(most_offers),
        too_long_ms_(too_long_ms) {}

  std::optional<Victims> run(const Where& where, const RoomPermits& permits);
  // Whether a host that could have had room has CPUs that are reserved for others.
  bool has_met_reserved_cpus() const { return has_met_reserved_cpus_; }
  size_t offers() const { return offers_; }  // of hosts with possible victims
  // When the minimum run times end that have kept it from a victim.
  std::set<int64_t> take_protected_until_ms() { return std::move(protected_until_ms_); }

 private:
  // The queue's priority and the harm of a victim, which count before its lost work.
  using Level = std::pair<int32_t, int64_t>;

  struct Spared {
    bool spares(const JobRecord& job) const;
    auto tied() const { return std::tie(jobs, accounts, all, except, from_level); }
    friend bool operator<(const Spared& a, const Spared& b) { return a.tied() < b.tied(); }

    std::set<JobId> jobs;
    std::set<NameId> accounts;
    bool all = false;
    std::set<JobId> except;           // from `accounts` and `all`
    std::optional<Level> from_level;  // applied by losses()
  };

  template <typename Attempt>
  std::optional<Victims> without_protected(const Spared& spared, bool of_one_host,
                                           const Attempt& attempt);
  bool may_preempt(const JobRecord& victim);
  Loss loss_of(const JobRecord& victim) const;
  Level highest_level(const Victims& victims) const;
  Room::LossOf losses(const Spared& spared);
  std::optional<Victims> on_host(const Room& room, const Need& need, const Spared& spared);
  int64_t cost_of(const HostSlot& host, const Victims& victims, uint32_t tasks);
  Offer offer_of(const HostSlot& host, const Demand& asks, const Spared& spared,
                 const RoomPermits& permits);
  std::optional<Victims> for_demand(const Demand& demand, const Where& where,
                                    const RoomPermits& permits, const Spared& spared);
  bool is_covered(const Where& where, const Victims& found) const;  // by the job's limits
  std::optional<Victims> on_selection(Selection hosts, const RoomPermits& permits,
                                      const Spared& spared);
  std::optional<Victims> with_cheapest_cards(const Where& where, const RoomPermits& permits,
                                             const Spared& spared);
  std::optional<Victims> on_hosts(const Where& where, const RoomPermits& permits,
                                  const Spared& spared);
  std::optional<Victims> with_only(const Where& where, const RoomPermits& permits,
                                   std::set<JobId> victims);
  Victims with_fewest(const Where& where, const RoomPermits& permits, Victims found);
  Victims without_needless(const Where& where, const RoomPermits& permits, Victims found);

  const Context context_;
  const Candidate& job_;
  const int64_t time_ms_, until_ms_;
  const size_t most_offers_;
  const int64_t too_long_ms_;
  bool has_met_reserved_cpus_ = false;
  size_t offers_ = 0;
  Level lowest_level_{INT32_MAX, 0};  // of the possible victims that it has seen
  // Whether the job has a right to jobs of a queue, QOS and account, with and without GPUs.
  std::map<std::tuple<NameId, NameId, NameId, bool>, bool> rights_;
  std::set<int64_t> protected_until_ms_;
  std::map<int32_t, int64_t> queue_ranks_;  // by priority: the number of queues below it
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_PREEMPT_VICTIM_SEARCH_H_
