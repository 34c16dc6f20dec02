// Reads the configuration: the queues, accounts, QOS, licenses, limits and reservations. PURE.
// State::configuration() is defined here.
#ifndef XCE_CONTROLLER_STATE_CONFIG_READ_H_
#define XCE_CONTROLLER_STATE_CONFIG_READ_H_

#include <cstdint>

#include "controller/state/tables.h"

namespace xce::state {

// Changes when a setting changes, but not when jobs come and go. Never 0. Visits every record.
uint64_t config_digest(const Tables& tables);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_CONFIG_READ_H_
