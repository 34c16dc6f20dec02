// Jobs that have been archived, which `xce requeue` can only submit again. Main thread.
#ifndef XCE_CLI_COMMANDS_JOBS_ARCHIVED_JOBS_H_
#define XCE_CLI_COMMANDS_JOBS_ARCHIVED_JOBS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "frontend/session/session.h"

namespace xce::cli {

// Removes the records that are only in the history from `records`, and returns them.
absl::StatusOr<std::vector<Job>> take_archived(Session& session, std::vector<Job>* records);

// "3 archived jobs (20[1-2], 31)"
std::string archived_words(const std::vector<Job>& archived);

struct Resubmission {
  JobId id = 0;      // of the new job or array
  std::string jobs;  // that it repeats: "20[1-2]"
};
// Submits a copy of each job, and of the tasks of each array, without their dependencies. Applies
// the changes of `control`, and holds the copies if its action is kRequeueHold. `key`, unless it is
// empty, makes a repetition harmless. After an error, `made` has the copies so far.
absl::Status resubmit(Session& session, const std::vector<Job>& archived, const JobControl& control,
                      const std::string& key, std::vector<Resubmission>* made);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_JOBS_ARCHIVED_JOBS_H_
