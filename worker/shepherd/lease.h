// The file with the host's lease (worker/lifecycle/lease.h). It also names the shared memory that has
// the current lease (shared_lease.h).
//
// Times are of CLOCK_BOOTTIME, which goes on while the machine sleeps; the file names its boot, as
// that clock starts anew with each. I/O; thread safe: functions of their
// arguments.
#ifndef XCE_WORKER_SHEPHERD_LEASE_H_
#define XCE_WORKER_SHEPHERD_LEASE_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "worker/lifecycle/lease.h"
#include "worker/shepherd/shared_lease.h"

namespace xce::worker {

inline constexpr char kLeaseFile[] = "lease";  // in the data directory

int64_t boot_ms();  // CLOCK_BOOTTIME

// Writes it in place and without a sync: it needs no space on a full disk, and after a power cut no
// job is left. False: it could not be written (errno says why).
bool write_lease(const std::string& data_dir, const Lease& lease, SharedLease::Name shared = {});

// nullopt: there is none, it is of another boot, or is being written now.
std::optional<Lease> read_lease(const std::string& data_dir, SharedLease::Name* shared = nullptr);

// A shepherd's or a guard's access to the lease. It reads the file only if the worker shares no
// memory. Not thread safe.
class LeaseReader {
 public:
  LeaseReader(std::string data_dir, SharedLease::Name shared)
      : data_dir_(std::move(data_dir)), shared_(SharedLease::attach(shared, /*writable=*/false)) {}
  std::optional<Lease> read() const { return shared_ ? shared_->read() : read_lease(data_dir_); }

 private:
  const std::string data_dir_;
  const std::unique_ptr<SharedLease> shared_;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_SHEPHERD_LEASE_H_
