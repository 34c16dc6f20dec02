// Whether a waiting job could run now if no other job had hosts or licenses. PURE.
#ifndef XCE_SCHEDULER_POLICY_LIMITS_IDLE_CLUSTER_H_
#define XCE_SCHEDULER_POLICY_LIMITS_IDLE_CLUSTER_H_

#include <cstddef>
#include <cstdint>
#include <functional>

#include "scheduler/policy/limits/quotas.h"
#include "scheduler/policy/placement/selector.h"
#include "scheduler/policy/view/view.h"

namespace xce::sched {

struct IdleCluster {
  UseOfHolder used;  // of the limits; empty: the running jobs count
  bool has_reservations = true;
  bool gives_fewest_hosts = true;                   // to a job that would spread
  std::function<int64_t(const HostSlot&)> cost_of;  // may be empty
};

struct IdleFit {
  Selection hosts;  // empty: it could not
  Limit limit;      // if only that keeps it off the hosts
};

// Adds its work units to `work`, which may be null.
IdleFit fit_on(const IdleCluster& cluster, const View& view, const ClassKey& key,
               const Where& where, size_t* work);

// The hosts that it would get there, reserved or not. Empty if its limits cover none.
Selection hosts_if_idle(const View& view, const ClassKey& key, const Where& where, size_t* work);
// Whether it fits beside the reservations and the running jobs' part of the limits.
bool fits_idle_cluster(const View& view, const ClassKey& key, const Where& where, size_t* work);
// The limit that the job would exceed there, reserved or not, if it depends on the hosts.
Limit limit_if_idle(const View& view, const ClassKey& key, const Where& where);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_LIMITS_IDLE_CLUSTER_H_
