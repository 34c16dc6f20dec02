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
#include <optional>

#include "worker/lifecycle/lease.h"

namespace xce::worker {

// The answer to a heartbeat. Times are of CLOCK_BOOTTIME.
struct LeaseGranted {
  static constexpr int64_t kWithoutEnd = int64_t{1} << 62;

  int64_t sent_ms = 0;  // when the heartbeat was sent
  int64_t until_ms = 0;
  bool in_step = false;  // this worker knew the cluster's state
};

class LeaseKeeper {
 public:
  const Lease& lease() const { return lease_; }
  // Takes over the lease of an earlier worker process.
  void restore(const Lease& lease) { lease_ = lease; }
  // Notes the length of an attempt's short lease; 0: it has none.
  void note_short_lease(int64_t length_ms);
  // Notes that this host has a leased attempt from before the restore of that cluster. If the lease
  // has expired, the lost cluster may have restarted the job elsewhere. The lease is then renewed only
  // once every lease of that cluster has expired. Returns whether this call begins such a wait.
  bool note_restore(uint64_t cluster_id, int64_t now_ms);

  // Extends those leases that have not expired.
  void extend(const LeaseGranted& grant, int64_t now_ms);
  // Also renews the expired ones. Every order to kill must have reached its shepherd. The grant may
  // be older than one that was passed to extend().
  void renew(const LeaseGranted& grant, int64_t now_ms);

 private:
  void apply(const LeaseGranted& grant, bool confirm);
  bool awaits_lost_cluster(const LeaseGranted& grant) const;

  Lease lease_;
  int64_t newest_sent_ms_ = 0;
  int64_t shortest_ms_ = 0;  // of all short leases so far; 0: there was none
  std::optional<uint64_t> restored_cluster_id_;
  std::optional<int64_t> restore_noted_ms_;  // only if the lease had expired then
};

}  // namespace xce::worker

#endif  // XCE_WORKER_LIFECYCLE_LEASE_KEEPER_H_
