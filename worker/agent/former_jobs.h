// Finds the processes of jobs that a worker of this host started with another data directory. That
// directory is not read, because its disk may be the reason why it was replaced. Thread-safe.
#ifndef XCE_WORKER_AGENT_FORMER_JOBS_H_
#define XCE_WORKER_AGENT_FORMER_JOBS_H_

#include <cstdint>
#include <string>

namespace xce::worker {

inline constexpr char kWorkerTagVariable[] = "XCE_WORKER_TAG";

// Identifies a worker across data directories and restores. Its jobs have it in that variable.
// Workers of several clusters can share a machine and a name, but not their controllers' addresses.
std::string worker_tag(const std::string& controllers, const std::string& given_worker_id);

// A former job's environment names `host`, and a job directory that is not in `data_dir`.
struct FormerJobs {
  // Sends `signal` to each process that has `tag` or names this cluster; the tag changes with the
  // controllers' addresses. Returns whether there are any. Signal 0 only looks.
  bool signal(uint64_t cluster_id, int signal) const;
  // The cluster of a process that has `tag`, or 0.
  uint64_t cluster_id() const;

  std::string host, data_dir, tag;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_AGENT_FORMER_JOBS_H_
