// Reads a list of jobs of any length, one page at a time, in the order of their IDs. A job that
// changes meanwhile is listed at most once. I/O; any thread.
#ifndef XCE_SLURM_REST_JOB_PAGES_H_
#define XCE_SLURM_REST_JOB_PAGES_H_

#include <cstdint>
#include <vector>

#include "absl/status/statusor.h"
#include "slurm/display/choice.h"
#include "slurm/rest/call.h"

namespace xce::slurm::rest {

struct JobSelection {
  JobFilter filter = {};           // its states are ignored
  std::vector<StepRef> refs = {};  // these jobs, however old; none: all that have not ended, and
  int64_t ended_since_ms = 1;      // those that have ended since then
  bool each_task = false;          // no record stands for several tasks of an array
};

// Job IDs with commas between them. Rejects the call if they are invalid or too many.
absl::StatusOr<std::vector<StepRef>> parse_job_ids(Call& call, const std::string& text);

// Returns the page at Call::cursor, which may be empty. Advances the cursor, and sets
// Call::has_more.
absl::StatusOr<std::vector<Job>> next_job_page(Call& call, const JobSelection& selection);
// The same, but a page with the finished first task of a named array also has an unfinished record
// of that array, if there is any (array_ids.h). The later pages omit that record.
absl::StatusOr<std::vector<Job>> next_job_page_with_heir(Call& call, const JobSelection& selection);

}  // namespace xce::slurm::rest

#endif  // XCE_SLURM_REST_JOB_PAGES_H_
