// The lease of jobs that ask to be requeued when their host is lost: such a job may run only while
// a primary has been heard from lately, so that once its lease has run out it can be started
// elsewhere without running twice. The worker renews the lease; each job's shepherd enforces it, so
// that a worker that is dead, stopped or cut off fences too.
//
// A lease that ran out is over for good: the next one has another epoch, and a job belongs to the
// epoch that it was launched in. So a job that nobody ended in time (the machine slept), or a
// dispatch that lay about meanwhile, does not go on under the new one.
//
// Times are of CLOCK_BOOTTIME. PURE.
#ifndef XCE_WORKER_LIFECYCLE_LEASE_H_
#define XCE_WORKER_LIFECYCLE_LEASE_H_

#include <cstdint>

namespace xce::worker {

struct Lease {
  int64_t until_ms = 0;  // when it expires
  uint64_t epoch = 0;    // 0: there never was one
  // When the worker sent the last heartbeat that was answered while it knew the cluster's state.
  // The short lease of an expedited attempt counts from here. When it expires, the attempt is
  // paused, and it resumes if this time advances.
  int64_t confirmed_ms = 0;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_LIFECYCLE_LEASE_H_
