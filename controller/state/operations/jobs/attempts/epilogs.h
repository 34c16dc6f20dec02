// The last wait of an attempt: for the epilogs of its hosts. These rules apply from cluster version
// 0.5; docs/internals/attempts.md explains them. PURE.
//
// The job is then *completing*. Its script's result is stored and its charge has stopped, but it
// keeps its state and its hosts. Each of these hosts lists it in Host::completing.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_EPILOGS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_EPILOGS_H_

#include <cstddef>
#include <cstdint>

#include "controller/state/tables/tables.h"

namespace xce::state {

inline constexpr size_t kMaxCompletingPerHost = 20'000;  // further jobs do not wait for that host

// For an attempt that waits for nothing else. Makes the job completing if necessary, and returns
// whether it still waits for an epilog.
bool await_epilogs(ApplyContext& context, Job& job);
// The host's worker has reported that it owes this attempt no epilog.
void end_epilog(ApplyContext& context, Host& host, JobId id, uint32_t attempt);
// No job waits for this host's epilogs any longer.
void give_up_epilogs(ApplyContext& context, Host& host);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_EPILOGS_H_
