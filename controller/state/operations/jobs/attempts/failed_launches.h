// A job that could not start on a host is tried on another one. No error tells whether the job or
// the host is at fault, so the second host decides. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_FAILED_LAUNCHES_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_FAILED_LAUNCHES_H_

#include <cstddef>
#include <cstdint>

#include "controller/state/tables/tables.h"

namespace xce::state {

inline constexpr size_t kMaxFailedLaunches = 8;  // the most hosts that one job tries
// A job that finds no room elsewhere within this time may try the same hosts again.
inline constexpr int64_t kAvoidAfterLaunchMs = int64_t{10} * 60 * 1000;

// The first host of a STARTING job could not start it. The try is not billed. Returns true if the
// job now waits for another host. Otherwise the caller must fail it with the completed `reason`.
bool try_another_host(ApplyContext& context, Job& job, CodedText* reason);

// The job has started, which is evidence against the hosts on which it could not.
void note_launch(ApplyContext& context, Job& job);

// The host may have been repaired. Ends its drain, and lets waiting jobs that failed there try it
// again.
void forgive_failed_launches(ApplyContext& context, Host& host);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_FAILED_LAUNCHES_H_
