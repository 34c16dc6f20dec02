// The worker's side of the host's lease (lease.h): what each answered heartbeat does to it.
//
// A heartbeat extends a lease at once, on the thread that received it, so that no lease waits for a
// disk. That is safe as long as the lease has not expired, because until then the controllers cannot
// have given its jobs away. After an expiry they may have. An expired lease is therefore renewed only
// by the supervisor, after it has handled all that the controllers said before that heartbeat.
//
// PURE; not thread safe.
#ifndef XCE_WORKER_LIFECYCLE_LEASE_KEEPER_H_
#define XCE_WORKER_LIFECYCLE_LEASE_KEEPER_H_

#include <cstdint>

#include "worker/lifecycle/lease.h"

namespace xce::worker {

// The answer to a heartbeat. Times are of CLOCK_BOOTTIME.
struct LeaseGranted {
  int64_t sent_ms = 0;  // when the heartbeat was sent
  int64_t until_ms = 0;
  bool in_step = false;  // this worker knew the cluster's state, so it confirms the short leases
};

class LeaseKeeper {
 public:
  const Lease& lease() const { return lease_; }
  // Takes over the lease of an earlier worker process.
  void restore(const Lease& lease) { lease_ = lease; }
  // Notes the length of an attempt's short lease; 0: it has none.
  void note_short_lease(int64_t length_ms);

  // Extends those leases that have not expired.
  void extend(const LeaseGranted& grant, int64_t now_ms);
  // Also renews the expired ones: the ordinary lease under `next_epoch`, and the short leases if
  // `may_confirm`. The grant may be older than one that was passed to extend().
  void renew(const LeaseGranted& grant, int64_t now_ms, uint64_t next_epoch, bool may_confirm);

 private:
  void apply(const LeaseGranted& grant, bool confirm);

  Lease lease_;
  int64_t newest_sent_ms_ = 0;
  int64_t shortest_ms_ = 0;  // of all short leases so far; 0: there was none
};

}  // namespace xce::worker

#endif  // XCE_WORKER_LIFECYCLE_LEASE_KEEPER_H_
