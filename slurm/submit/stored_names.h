// Slurm ignores the case of the names of accounts and QOS, and XCE does not. I/O; main thread.
#ifndef XCE_SLURM_SUBMIT_STORED_NAMES_H_
#define XCE_SLURM_SUBMIT_STORED_NAMES_H_

#include "absl/status/status.h"
#include "frontend/session/session.h"
#include "model/types/job.h"

namespace xce::slurm {

// If the job's account or QOS has capitals and does not exist, replaces it with one that differs
// only in case. The client does this so that a submit filter sees the name that will apply.
absl::Status use_stored_names(cli::Session& session, JobSpec* job);

}  // namespace xce::slurm

#endif  // XCE_SLURM_SUBMIT_STORED_NAMES_H_
