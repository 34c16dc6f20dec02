// The lease of jobs that restart when their host is lost. Such a job runs only while a primary has
// answered lately, so that it can be started elsewhere once its lease has expired. The worker renews
// the lease. Each job's shepherd pauses the job while it has expired, also if the worker is dead.
//
// Times are of CLOCK_BOOTTIME. PURE.
#ifndef XCE_WORKER_LIFECYCLE_LEASE_H_
#define XCE_WORKER_LIFECYCLE_LEASE_H_

#include <algorithm>
#include <cstdint>

namespace xce::worker {

struct Lease {
  int64_t until_ms = 0;  // when it expires
  // Never changed. A shepherd of release 0.7 kills its job unless this is the value of its launch.
  uint64_t epoch_of_0_7 = 0;
  // When the worker sent the last heartbeat that was answered while it knew the cluster's state.
  // The short lease of an expedited attempt counts from here.
  int64_t confirmed_ms = 0;

  // When an attempt with a short lease of this length must pause. 0: it has no short lease.
  int64_t expiry_ms(int64_t short_lease_ms) const {
    return short_lease_ms == 0 ? until_ms : std::min(until_ms, confirmed_ms + short_lease_ms);
  }
};

}  // namespace xce::worker

#endif  // XCE_WORKER_LIFECYCLE_LEASE_H_
