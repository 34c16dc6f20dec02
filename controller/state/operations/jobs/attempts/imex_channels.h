// Chooses the IMEX channels through which a job's GPUs share memory across the hosts of an NVLink
// domain. A job holds a channel for as long as it holds its hosts. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_IMEX_CHANNELS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_IMEX_CHANNELS_H_

#include <vector>

#include "controller/state/tables/tables.h"

namespace xce::state {

// Sets Alloc::imex_channel for the job's next attempt: in each domain where it has GPUs on several
// hosts, to a channel that no other job holds there. Returns false if a domain has none left.
bool choose_imex_channels(const Tables& tables, const Job& job, std::vector<Alloc>* allocs);

// Delays the pending job by a few seconds. The scheduler does not know about channels, and would
// otherwise repeat its decision at once.
void await_imex_channel(ApplyContext& context, Job& job);
// Whether the scheduler's reason would only describe that delay, and so hide its cause.
bool hides_wait_for_imex_channel(const Job& job, const PendReason& item);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_IMEX_CHANNELS_H_
