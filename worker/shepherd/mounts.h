// The file systems that a job sees. Thread-safe unless stated otherwise.
#ifndef XCE_WORKER_SHEPHERD_MOUNTS_H_
#define XCE_WORKER_SHEPHERD_MOUNTS_H_

#include <string>

namespace xce::worker {

// Subdirectories of a job's private directory, which replace /tmp and /dev/shm.
inline constexpr char kPrivateTmp[] = "/tmp";
inline constexpr char kPrivateShm[] = "/shm";

// Moves the calling process, which must be root and single-threaded, into a new mount namespace in
// which /tmp and /dev/shm are the subdirectories of `dir`. Mounts that the host makes later, such
// as automounts, still appear in it. Returns false and sets errno on failure.
bool enter_private_tmp(const std::string& dir);

// The same for a namespace in which /etc/hosts is `file`.
bool enter_private_hosts(const std::string& file);

// Returns the mount point above `path` that `fstab` mounts at boot but that is not mounted now, or
// "" if there is none. Blocks for at most a second per missing mount.
std::string missing_mount(const std::string& path, const std::string& fstab = "/etc/fstab");

}  // namespace xce::worker

#endif  // XCE_WORKER_SHEPHERD_MOUNTS_H_
