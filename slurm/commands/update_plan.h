// Sorts the targets of `scontrol update JobId=...` into groups that can share their requests. I/O;
// the session's thread.
#ifndef XCE_SLURM_COMMANDS_UPDATE_PLAN_H_
#define XCE_SLURM_COMMANDS_UPDATE_PLAN_H_

#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "frontend/session/session.h"
#include "slurm/submit/job_update.h"

namespace xce::slurm {

struct UpdateGroup {
  std::vector<JobControl> controls;  // in the order in which to send them
  std::vector<cli::Resolved> targets;
};

struct UpdatePlan {
  std::vector<UpdateGroup> groups;
  std::vector<absl::Status> errors;  // of controls_for_update(), one per target without a group
};

absl::StatusOr<UpdatePlan> plan_update(cli::Session& session, const JobUpdate& update,
                                       const std::vector<cli::Resolved>& targets);

}  // namespace xce::slurm

#endif  // XCE_SLURM_COMMANDS_UPDATE_PLAN_H_
