// Conservative backfill: every job near the head of the line has a reservation, and a job starts
// only where it delays none of those before it (Mu'alem and Feitelson, "Utilization,
// predictability, workloads, and user runtime estimates in scheduling the IBM SP2 with
// backfilling", 2001). PURE. Made anew for each round.
#ifndef XCE_SCHEDULER_POLICY_PLACEMENT_PLAN_H_
#define XCE_SCHEDULER_POLICY_PLACEMENT_PLAN_H_

#include <cstdint>
#include <functional>
#include <set>
#include <vector>

#include "scheduler/policy/hosts/host_profile.h"
#include "scheduler/policy/placement/selector.h"

namespace xce::sched {

class Plan {
 public:
  Plan(const HostPool& pool, int64_t now_ms);

  struct Slot {
    int64_t starts_ms = kNever;  // kNever: no time is known at which it could start
    std::vector<Share> hosts;    // best fit first; empty when kNever
    std::vector<const HostSlot*> vacated = {};  // see Selection
  };
  // The first time, not before from_ms, at which there is room for duration_ms (kNever: no limit),
  // and those hosts. For tasks with unequal shares it can be a later time, once a job is planned
  // for the future.
  Slot find(const Demand& asks, const Where& where, int64_t duration_ms, int64_t from_ms = 0) const;
  // The same, whether or not its licences are free.
  Slot find_hosts(const Demand& asks, const Where& where, int64_t duration_ms,
                  int64_t from_ms) const;
  // A job is there from then on. Only with what find() answered.
  void reserve(const Slot& slot, const Demand& asks, int64_t duration_ms);
  // For a job that must wait for an unknown time: these hosts take nothing more, so that it is not
  // starved by jobs that come later. Chosen as the ones with most cpus free. Returns them, with the
  // time from which they are closed.
  Slot drain_for(const Demand& asks, const Where& where, int64_t duration_ms);
  // Whether a job can start now without delaying a planned one.
  bool permits(const HostSlot& host, const Need& need, int64_t duration_ms) const;
  bool permits_licenses(const Demand& asks, int64_t duration_ms) const;
  size_t reservations() const { return reservations_; }
  const std::vector<HostProfile>& profiles() const { return profiles_; }

 private:
  template <typename MakeOffer>
  Supply supply(int64_t time_ms, MakeOffer offer) const;
  Slot earliest_equal(const Demand& asks, const Where& where, int64_t duration_ms,
                      int64_t from_ms) const;
  std::set<int64_t> times_to_try(const Demand& asks, const Where& where, int64_t duration_ms,
                                 int64_t from_ms) const;
  Slot bisect(Slot slot, int64_t from_ms, const std::function<Slot(int64_t)>& hosts_at) const;
  HostProfile& profile_of(const HostSlot& host) { return profiles_[places_[host.number]]; }

  const int64_t now_ms_;
  std::vector<HostProfile> profiles_;  // of the usable hosts, by name
  std::vector<uint32_t> places_;       // in profiles_, by HostSlot::number
  HostProfile licenses_;
  size_t reservations_ = 0;
  int64_t grows_until_ms_ = kNever;  // the first start that is planned for the future
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_PLACEMENT_PLAN_H_
