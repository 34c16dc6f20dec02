// What the hosts will have free over time, and the first time at which a job has room. PURE.
#ifndef XCE_SCHEDULER_POLICY_PLACEMENT_TIMELINE_H_
#define XCE_SCHEDULER_POLICY_PLACEMENT_TIMELINE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "scheduler/policy/hosts/host_profile.h"
#include "scheduler/policy/placement/selector.h"

namespace xce::sched {

// The hosts from now on. A profile is made only when it is needed, unless the host has claims.
struct Future {
  HostProfile profile_of(const HostSlot& host) const;

  const HostPool& pool;
  int64_t now_ms;
  std::map<const HostSlot*, HostProfile> claimed = {};  // only searched
};

class Timeline {
 public:
  // Of the hosts that `among` allows. The pool must outlive it.
  explicit Timeline(const Future& future, const Where& among = {});

  struct Slot : Selection {
    int64_t starts_ms = kNever;  // kNever: no time is known at which it could start
  };
  // The first time, not before from_ms, at which there is room for duration_ms (kNever: no limit),
  // and those hosts.
  Slot find(const Demand& asks, const Where& where, int64_t duration_ms, int64_t from_ms = 0) const;
  // The same, whether or not its licences are free.
  Slot find_hosts(const Demand& asks, const Where& where, int64_t duration_ms,
                  int64_t from_ms) const;
  // A job is there from then on. Only with what find() answered.
  void reserve(const Slot& slot, const Demand& asks, int64_t duration_ms);
  // For a job that must wait for an unknown time: the hosts with the most free CPUs, and the time
  // from which they should take nothing more, so that later jobs do not starve it.
  Slot hosts_to_drain(const Demand& asks, const Where& where, int64_t duration_ms) const;
  void drain(const Slot& slot, const Demand& asks);

 private:
  template <typename MakeOffer>
  Supply supply(int64_t time_ms, MakeOffer offer) const;
  Slot earliest_equal(const Demand& asks, const Where& where, int64_t duration_ms,
                      int64_t from_ms) const;
  HostProfile& profile_of(const HostSlot& host) { return profiles_[places_[host.number]]; }

  const int64_t now_ms_;
  std::vector<HostProfile> profiles_;  // of the usable hosts, by name
  std::vector<uint32_t> places_;       // in profiles_, by HostSlot::number
  HostProfile licenses_;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_PLACEMENT_TIMELINE_H_
