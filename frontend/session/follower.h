// Copies the output of jobs as it grows, until they have ended, through any number of failovers:
// for `xce logs -f` and `xce run`. I/O.
#ifndef XCE_FRONTEND_SESSION_FOLLOWER_H_
#define XCE_FRONTEND_SESSION_FOLLOWER_H_

#include <xce/types.h>

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "frontend/session/job_output.h"
#include "frontend/session/session.h"
#include "frontend/session/waiter.h"

namespace xce::cli {

// Copies a job's output to a descriptor of this process as it grows.
class OutputReader {
 public:
  OutputReader(uint64_t job_id, Stream stream, int fd, uint64_t offset = 0)
      : job_id_(job_id), stream_(stream), fd_(fd), offset_(offset) {}

  // Copies what is there, or is interrupted. follow: an outage is waited for. wait_ms: with nothing
  // there, waits so long for some, or for the job's end.
  absl::Status pump(JobOutput& output, const Job& job, bool follow, uint32_t wait_ms = 0);
  // From now on, only whole lines are copied, each behind this text.
  void set_label(std::string label) { label_ = std::move(label); }
  // Copies an unfinished last line.
  void finish();
  uint64_t offset() const { return offset_; }
  // Continues with the output of the job's new attempt, which has started. `same_host`: as that of
  // the attempt that was being read.
  void continue_with(const Job& job, bool same_host);

 private:
  void copy(std::string_view bytes);

  const uint64_t job_id_;
  const Stream stream_;
  const int fd_;
  uint64_t offset_ = 0;
  std::string label_, open_line_;
  std::string last_bytes_;  // that were copied, up to offset_
  // Set until the next read: where to continue if the file no longer has last_bytes_ there.
  std::optional<uint64_t> fallback_offset_;
};

struct FollowedJob {
  uint64_t id = 0;
  std::vector<OutputReader> readers;
};
struct FollowOptions {
  bool fail_on_error = true;    // of reading the output; else it is only reported
  bool explain_waiting = true;  // once, of a job that will not start by itself
};

// Copies the output of these jobs (at most XCE_MAX_WATCHED_JOBS) as it grows until all have ended
// and all was copied; then tells how they ended, in their order. Output that cannot be read for a
// while is waited for; then it is an error, or a complaint. A worker that is away is complained of,
// and waited for until the job has ended.
absl::StatusOr<std::vector<EndedJob>> follow_jobs(Session& session, std::vector<FollowedJob> jobs,
                                                  FollowOptions options);

// The same for the jobs of an array or a tag, or for those in `only` if that is not empty. Their
// number has no limit, because they are polled. `reader_of` is called for each once it has started.
absl::Status follow_group(Session& session, const JobFilter& group, const std::set<JobId>& only,
                          const std::function<OutputReader(JobOutput&, const Job&)>& reader_of);

}  // namespace xce::cli

#endif  // XCE_FRONTEND_SESSION_FOLLOWER_H_
