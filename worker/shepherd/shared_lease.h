// The host's lease in memory that the worker shares with the shepherds and guards, so that neither
// side touches a disk for it.
//
// The memory is a System V segment that is marked for deletion. Linux keeps such a segment until its
// last user has gone, and lets a restarted worker attach it until then. The lease file (lease.h) names
// the segment.
#ifndef XCE_WORKER_SHEPHERD_SHARED_LEASE_H_
#define XCE_WORKER_SHEPHERD_SHARED_LEASE_H_

#include <cstdint>
#include <memory>

#include "worker/lifecycle/lease.h"

namespace xce::worker {

// One thread at a time may write. Any may read.
class SharedLease {
 public:
  struct Name {
    int64_t segment = 0;
    uint64_t cookie = 0;  // distinguishes it from a later segment of that ID; 0: there is none
  };

  // Null if the kernel refuses; errno says why. `cookie` must not be 0.
  static std::unique_ptr<SharedLease> create(uint64_t cookie, const Lease& lease);
  // Null if the segment no longer exists.
  static std::unique_ptr<SharedLease> attach(Name name, bool writable);
  SharedLease(const SharedLease&) = delete;
  SharedLease& operator=(const SharedLease&) = delete;
  ~SharedLease();

  Name name() const { return name_; }
  Lease read() const;
  void write(const Lease& lease);

 private:
  struct Memory;
  SharedLease(Name name, Memory* memory) : name_(name), memory_(memory) {}
  static std::unique_ptr<SharedLease> map(Name name, bool writable);

  const Name name_;
  Memory* const memory_;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_SHEPHERD_SHARED_LEASE_H_
