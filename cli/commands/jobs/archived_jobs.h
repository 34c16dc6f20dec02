// Jobs that `xce requeue` can only submit again: those that have been archived, and those that get a
// new script. Main thread.
#ifndef XCE_CLI_COMMANDS_JOBS_ARCHIVED_JOBS_H_
#define XCE_CLI_COMMANDS_JOBS_ARCHIVED_JOBS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/commands/jobs/changed_scripts.h"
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
// empty, makes a repetition harmless. After an error, `made` has the copies so far. The copies
// run `script`, unless it is null. It is refused for the job of another user.
absl::Status resubmit(Session& session, const std::vector<Job>& archived, const JobControl& control,
                      const std::string& key, std::vector<Resubmission>* made,
                      const NewScript* script = nullptr);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_JOBS_ARCHIVED_JOBS_H_
