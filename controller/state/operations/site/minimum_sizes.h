// The smallest jobs that a QOS accepts. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_SITE_MINIMUM_SIZES_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_SITE_MINIMUM_SIZES_H_

#include "model/types/command.h"

namespace xce::state {

struct Tables;

// Compares the job's request with its own QOS, and with that of its queue.
Result check_minimum_sizes(const Tables& tables, const Queue& queue, const JobSpec& spec);

// For a record from a client that does not know these settings.
void keep_minimum_sizes(const Qos& old, Qos* qos);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_SITE_MINIMUM_SIZES_H_
