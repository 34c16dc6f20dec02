// Counts a host's outages that cost an attempt, and drains a host with too many. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_OUTAGES_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_OUTAGES_H_

#include <cstdint>

#include "controller/state/tables/tables.h"

namespace xce::state {

// Outages count toward Host::drain_after for this long.
inline constexpr int64_t kLossWindowMs = int64_t{24} * 3600 * 1000;
inline constexpr uint32_t kMaxDrainAfter = 20;

// Counts an outage of the host once, however many attempts it ends.
void count_loss(ApplyContext& context, Host& host, const Job& job);
// Fails the attempt of a job whose script failed, if one of its hosts is unreachable.
void blame_unreachable_host(ApplyContext& context, Job& job);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_OUTAGES_H_
