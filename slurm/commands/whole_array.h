// Whether a filter selects all of an array. Its tasks can differ, because each can be changed.
#ifndef XCE_SLURM_COMMANDS_WHOLE_ARRAY_H_
#define XCE_SLURM_COMMANDS_WHOLE_ARRAY_H_

#include <string_view>

#include "absl/status/statusor.h"
#include "common/base/status_macros.h"
#include "frontend/text/labels.h"
#include "slurm/display/choice.h"
#include "slurm/display/show.h"
#include "submission/slurm/words.h"

namespace xce::slurm {

// Whether the choice names something in which the waiting tasks of one array can differ. All tasks
// have one user, and a waiting task has no host.
inline bool can_split_arrays(const Choice& choice) {
  return !choice.names.empty() || !choice.accounts.empty() || !choice.queues.empty() ||
         !choice.qos.empty() || !choice.reservations.empty() || !choice.licenses.empty();
}

// Whether the choice takes every task that is neither finished nor being stopped. It asks the
// controllers.
inline absl::StatusOr<bool> takes_all_tasks(cli::Session& session, const Choice& choice,
                                            JobId array) {
  JobFilter tasks;
  tasks.array_id = array;
  tasks.states = kAliveStates;
  bool all = true;
  RETURN_IF_ERROR(read_jobs(session, tasks, {}, false, [&](const Job& task) {
    all = all && (choice.takes(task) || std::string_view(state_word(task)) == "COMPLETING");
  }));
  return all;
}

}  // namespace xce::slurm

#endif  // XCE_SLURM_COMMANDS_WHOLE_ARRAY_H_
