// Where the worker keeps the host's lease (worker/lifecycle/lease.h) for the shepherds.
//
// Times are of CLOCK_BOOTTIME, which goes on while the machine sleeps; the file names its boot, as
// that clock starts anew with each. I/O; thread safe: functions of their
// arguments.
#ifndef XCE_WORKER_SHEPHERD_LEASE_H_
#define XCE_WORKER_SHEPHERD_LEASE_H_

#include <cstdint>
#include <optional>
#include <string>

#include "worker/lifecycle/lease.h"

namespace xce::worker {

inline constexpr char kLeaseFile[] = "lease";  // in the data directory

int64_t boot_ms();  // CLOCK_BOOTTIME

// Writes it in place and without a sync: it needs no space on a full disk, and after a power cut no
// job is left. False: it could not be written (errno says why).
bool write_lease(const std::string& data_dir, const Lease& lease);

// nullopt: there is none, it is of another boot, or is being written now.
std::optional<Lease> read_lease(const std::string& data_dir);

}  // namespace xce::worker

#endif  // XCE_WORKER_SHEPHERD_LEASE_H_
