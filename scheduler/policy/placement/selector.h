// The one routine that picks hosts for a job. PURE and deterministic.
//
// The caller describes what each host offers: now, at a later time, if it were idle, or after
// evictions. The selector applies the job's shape and rack rules. It prefers, in this order: the
// lowest cost, the lowest burden (offer.h), the tightest racks (rack_choice.h), the smallest loss
// for future GPU jobs (hosts/gpu_mix.h), and the fullest hosts.
//
// Starts, promises, plans, preemption, expedited restarts, estimates and reasons all use it, so
// they agree about where a job fits.
#ifndef XCE_SCHEDULER_POLICY_PLACEMENT_SELECTOR_H_
#define XCE_SCHEDULER_POLICY_PLACEMENT_SELECTOR_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include "scheduler/policy/hosts/host_profile.h"
#include "scheduler/policy/placement/offer.h"

namespace xce::sched {

struct Supply {
  // Returns the offers of the hosts that `where` allows, without those of 0 tasks. If `best` is not
  // 0, it may leave out offers that cannot be among that many best ones.
  std::function<std::vector<Offer>(const Demand& asks, const Where& where, size_t best)> offers;
  int64_t time_ms = 0;       // from which the offers hold
  bool equal_first = false;  // equal shares on the job's minimum of hosts are tried first
  bool all_idle = false;     // running jobs are ignored
  uint32_t most_hosts = 0;   // for a job that would spread, though never below its minimum; 0: any
};

// Asks `offer` about each usable host of the pool, which must outlive the result.
Supply each_host(const HostPool& pool, int64_t time_ms,
                 std::function<Offer(const HostSlot&, const Demand&)> offer);

struct Selection {
  // Including the vacated ones. A host may come twice.
  std::vector<const HostSlot*> all_hosts() const;

  std::vector<Share> hosts;  // in the order of the job's ranks; empty: the job does not fit
  int64_t cost = 0;          // of the most expensive one
  // If the job has its racks to itself: all their usable hosts, which must offer Demand::vacancy().
  std::vector<const HostSlot*> vacated;
};

// Prefers any hosts that Where::allowance() covers. If it finds none, it returns the best hosts
// regardless, so that the caller can name the limit.
Selection select_hosts(const Demand& asks, const Where& where, const Supply& supply);

// ---- the usual supplies

// May refuse a host for a need. If it refuses a need, it must also refuse all larger ones.
using Permits = std::function<bool(const HostSlot&, const Need&)>;

// Permits the hosts that no reservation keeps a job off between these times.
Permits unreserved_between(int64_t from_ms, int64_t until_ms);

// The offer of the room that is free now. An empty `permits` permits everything.
Offer offer_now(const HostSlot& host, const Demand& asks, const Permits& permits);

// Hosts that have room now. Adds the work that it took to `looks`, in looks at one host.
std::vector<Share> select_now(const HostPool& pool, const Demand& asks, const Where& where,
                              int64_t now_ms, const Permits& permits = {}, size_t* looks = nullptr);
Selection select_free(const HostPool& pool, const Demand& asks, const Where& where, int64_t now_ms,
                      const Permits& permits, size_t* looks);

// The hosts as they would be if no job ran, and the selection from them.
Supply idle_hosts(const HostPool& pool);
std::vector<Share> select_if_idle(const HostPool& pool, const Demand& asks, const Where& where);

// The same among the hosts of an earlier selection.
std::vector<Share> select_among_idle(const std::vector<Share>& hosts, const Demand& asks,
                                     const Where& where);
// What the job needs on each of them, including the vacated ones.
std::vector<HostNeed> needs_on(const Selection& selection, const Demand& asks);
// Until when reservations keep the job off one of these hosts; now_ms if none does.
int64_t unreserved_ms(const Selection& selection, const Demand& asks, int64_t now_ms,
                      int64_t duration_ms);

// At most `count` of the hosts that a job with a range of hosts was given, but at least its minimum.
// Empty if no such part meets its rack rules.
std::vector<Share> select_fewer(const Demand& asks, const Where& where, int64_t now_ms,
                                const std::vector<Share>& hosts, uint32_t count);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_PLACEMENT_SELECTOR_H_
