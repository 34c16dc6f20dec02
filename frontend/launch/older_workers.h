// Fits a step to hosts whose workers run an older release. The xce_step of release 0.3 fails on an
// option that it does not know, so a plain step must not pass one. PURE.
#ifndef XCE_FRONTEND_LAUNCH_OLDER_WORKERS_H_
#define XCE_FRONTEND_LAUNCH_OLDER_WORKERS_H_

#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "libxce/model/host.h"
#include "libxce/model/job.h"

namespace xce::cli {

// `step` is the complete request for a step of `job`, with the arguments of xce_step. Its
// resource_limits are those that the user did not ask for. The worker applies them to xce_step, and
// the tasks inherit them. Limits that could hinder xce_step itself move to --limits instead, or are
// left out if a host is too old for that option.
//
// Calls `list_hosts` only if the step needs something that older workers lack. InvalidArgument: a
// host of the step is too old for a requested option.
absl::StatusOr<JobSpec> fit_to_workers(
    JobSpec step, const Job& job,
    absl::FunctionRef<absl::StatusOr<std::vector<Host>>()> list_hosts);

}  // namespace xce::cli

#endif  // XCE_FRONTEND_LAUNCH_OLDER_WORKERS_H_
