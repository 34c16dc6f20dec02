// Whether a host takes jobs, and if not, why, since when and on whose order. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_DRAINS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_DRAINS_H_

#include <cstdint>
#include <string>

#include "controller/state/tables/tables.h"

namespace xce::state {

// Drains the host until an administrator resumes it. An earlier drain keeps its reason.
void drain_automatically(ApplyContext& context, Host& host, const CodedText& reason);
// Drains the host on a user's order, which replaces an earlier drain.
void drain_for_user(ApplyContext& context, Host& host, const CodedText& reason,
                    const std::string& user, uint32_t uid);
void undrain(ApplyContext& context, Host& host);

// Derives the host's state and drain reason, and touches it. The reason is that of its drain, its
// planned reboot, its worker's fault or its failed launches, in this order.
void settle_host(ApplyContext& context, Host& host);

// Jobs and steps that have not ended there.
size_t jobs_there(const ApplyContext& context, const std::string& host);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_DRAINS_H_
