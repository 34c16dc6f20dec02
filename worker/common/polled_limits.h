// Limits without a cgroup. A job is killed on these measurements, so they count only what it
// certainly uses. Reads /proc. Thread-safe.
#ifndef XCE_WORKER_COMMON_POLLED_LIMITS_H_
#define XCE_WORKER_COMMON_POLLED_LIMITS_H_

#include <sys/resource.h>
#include <sys/types.h>

#include <cstdint>
#include <vector>

namespace xce::worker {

// The anonymous and shared memory of these processes, with each page counted once. Cached files do
// not count, because a cgroup would drop them instead of killing. This reads all page tables twice.
uint64_t certain_memory_kb(const std::vector<pid_t>& pids);

// The number of their threads, including each process's first.
uint64_t count_threads(const std::vector<pid_t>& pids);

// The RLIMIT_NPROC that contains a fork bomb until the next poll. The kernel counts all of a user's
// threads on the machine against it, so it is half of the machine's capacity, and at least the
// job's own limit.
rlim_t user_thread_limit(uint32_t job_limit);

}  // namespace xce::worker

#endif  // XCE_WORKER_COMMON_POLLED_LIMITS_H_
