// Each job's TMPDIR. A job and its steps on this host share one, which exists from the first launch
// until the last of them has ended. It has a random name, because every user can write to its
// parent, and a symbolic link in the worker's data directory remembers that name.
// Not thread-safe: the supervisor's loop owns it.
#ifndef XCE_WORKER_AGENT_JOB_TMP_H_
#define XCE_WORKER_AGENT_JOB_TMP_H_

#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "worker/lifecycle/job_host.h"

namespace xce::worker {

class JobTmp {
 public:
  // The directories are made in `parent`, and the links in `links`, which is created if necessary.
  JobTmp(std::string parent, std::string links)
      : parent_(std::move(parent)), links_(std::move(links)) {}

  // Returns the directory of the job, which belongs to the user of `spec`. Unavailable on failure.
  absl::StatusOr<std::string> create(const PreparedJob& job, const ShepherdSpec& spec);

  // Deletes the directory, in the background unless it is empty.
  void remove(Key job);

  // The directories that an earlier worker process left. Resumes its unfinished deletions.
  std::vector<PreparedJob> scan();

 private:
  std::string link_of(const PreparedJob& job) const;
  void remove_linked(const std::string& link) const;

  const std::string parent_, links_;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_AGENT_JOB_TMP_H_
