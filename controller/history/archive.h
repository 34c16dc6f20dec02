// What the service asks of the history: the seam between the two. history.h implements it; tests
// with a map. Thread: the consensus thread, which none of the calls may block.
#ifndef XCE_CONTROLLER_HISTORY_ARCHIVE_H_
#define XCE_CONTROLLER_HISTORY_ARCHIVE_H_

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "model/types/command.h"

namespace xce::history {

inline constexpr size_t kMaxJobsWithSteps = 10'000;  // in filter.steps_of

struct Query {
  JobFilter filter;            // as for jobList; limit counts for nothing here. full: with bodies
  size_t max_jobs = 1000;      // a page
  size_t max_bytes = 3 << 20;  // a page, about; one job at least
  JobId stop_at = 0;           // beyond this id the answer is of no use; 0: it always is
  bool whole_records = false;  // for filter.ids: each record that has one, instead of the tasks
  // Whose the jobs of filter.steps_of are, where that is known: those that still run are not here.
  std::map<JobId, std::string> owners;
};

struct Page {
  std::vector<Job> jobs;  // in the filter's order
  JobId next_after_id =
      0;  // nothing is known of the ids behind this one; 0: that was the last page
  // Jobs that may match were deleted. The last of them ended at this time; 0: there are none.
  int64_t deleted_until_ms = 0;
};

class Archive {
 public:
  virtual ~Archive() = default;
  // Keeps the jobs that departed with the entry at `index`; indexes rise. An index that was added
  // before (a log that is replayed) changes nothing. A record replaces the one with its first ID.
  virtual void add(Index index, std::vector<Job> jobs) = 0;
  // Calls `done` in a later turn of the loop with the kept jobs that match, everything included
  // that was added before this call. Errors: the disk.
  virtual void find(Query query, std::function<void(absl::StatusOr<Page>)> done) = 0;
};

}  // namespace xce::history

#endif  // XCE_CONTROLLER_HISTORY_ARCHIVE_H_
