// Files in /proc that only a process's owner may read, such as environ and smaps_rollup. Root needs
// CAP_SYS_PTRACE for them, which a container lacks by default. Thread-safe.
#ifndef XCE_WORKER_COMMON_PRIVATE_FILES_H_
#define XCE_WORKER_COMMON_PRIVATE_FILES_H_

#include <sys/types.h>

#include <string>

namespace xce::worker {

// Opens /proc/PID/NAME for reading, if necessary with the owner's IDs. Returns the descriptor, or
// -1. Without CAP_SYS_PTRACE, that fails for a process that is not dumpable, such as ssh-agent.
int open_private_file(pid_t pid, const std::string& name);

}  // namespace xce::worker

#endif  // XCE_WORKER_COMMON_PRIVATE_FILES_H_
