// A job that runs again also submits its jobs again. This finds the jobs that are replaced in that
// way, which a requeue must not repeat as well, and whose failures no longer count. PURE.
#ifndef XCE_MODEL_REQUEUE_ANCESTRY_H_
#define XCE_MODEL_REQUEUE_ANCESTRY_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "model/types/command.h"

namespace xce::requeue {

// Returns the records that match, archived or not, with all their indices.
using ReadJobs = std::function<absl::StatusOr<std::vector<Job>>(const JobFilter&)>;

class Ancestry {
 public:
  explicit Ancestry(ReadJobs read) : read_(std::move(read)) {}

  // The nearest ancestor that replaces the job, or 0. That is one which is among `repeated`, or has
  // begun to run again, or has since submitted a job of the same name in a later attempt.
  absl::StatusOr<JobId> replacer_of(const Job& job, const std::set<JobId>& repeated);

 private:
  struct Parent {
    std::optional<Job> record;  // empty if the history has deleted it
    // When it last submitted a job of each name. Read on demand.
    std::optional<std::map<std::string, int64_t>> submitted_ms;
  };

  absl::StatusOr<Parent*> read_parent(JobId id);
  absl::StatusOr<bool> has_replaced(JobId id, Parent& parent, const Job& child);

  const ReadJobs read_;
  std::map<JobId, Parent> parents_;
};

}  // namespace xce::requeue

#endif  // XCE_MODEL_REQUEUE_ANCESTRY_H_
