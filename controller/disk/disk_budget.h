// Keeps a controller's disk from filling up. PURE.
//
// The controller needs free space for its next snapshots and for the log between them. As the disk
// fills, the history shrinks first. If that is not enough, the audit log stops growing, and the
// users with the most job data cannot submit, because every snapshot holds that data again.
#ifndef XCE_CONTROLLER_DISK_DISK_BUDGET_H_
#define XCE_CONTROLLER_DISK_DISK_BUDGET_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>

namespace xce::disk {

// Of the file system that holds the data directory.
struct Space {
  uint64_t total_bytes = 0, free_bytes = 0;
};

// The free space that a controller needs if the jobs in its state take `job_bytes`.
uint64_t needed_bytes(const Space& space, uint64_t job_bytes);

// How large the history may be. Other files may have filled the disk, and deleted jobs do not come
// back, so the history keeps at least half of `peak_bytes`, the largest size that it has had.
uint64_t history_room_bytes(const Space& space, uint64_t needed, uint64_t history_bytes,
                            uint64_t peak_bytes);

// How large the audit log may become, if it is on this disk.
inline uint64_t audit_room_bytes(const Space& space) { return space.total_bytes / 10; }

// Those who cannot submit while only `free` of `needed` is free; both have the same unit. At first
// these are the users with at least half as much as the heaviest. That share falls to 0 as the free
// space falls to half of what is needed. A user with less than 1 MiB can always submit.
std::set<std::string> refused_users(uint64_t free, uint64_t needed,
                                    const std::map<std::string, uint64_t>& job_bytes_by_user);

}  // namespace xce::disk

#endif  // XCE_CONTROLLER_DISK_DISK_BUDGET_H_
