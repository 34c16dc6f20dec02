// The controls that carry out an update of one job or array, for scontrol and the REST API. I/O;
// the session's thread.
#ifndef XCE_SLURM_SUBMIT_UPDATE_CONTROLS_H_
#define XCE_SLURM_SUBMIT_UPDATE_CONTROLS_H_

#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "frontend/session/session.h"
#include "slurm/submit/job_update.h"

namespace xce::slurm {

// Selects the job, or the tasks of the array.
JobFilter filter_of(const cli::Resolved& job);

// Looks up the jobs, the account and the QOS that the update names. Call it once, before
// controls_for_update().
absl::Status resolve_names(cli::Session& session, JobUpdate* update);

// In the order in which to send them, and without their jobs. FailedPrecondition: the update cannot
// apply to this target.
absl::StatusOr<std::vector<JobControl>> controls_for_update(cli::Session& session,
                                                            const JobUpdate& update,
                                                            const cli::Resolved& target);

// The same for a single job whose record has been read, without I/O.
absl::StatusOr<std::vector<JobControl>> controls_for_job(const JobUpdate& update, const Job& job);

}  // namespace xce::slurm

#endif  // XCE_SLURM_SUBMIT_UPDATE_CONTROLS_H_
