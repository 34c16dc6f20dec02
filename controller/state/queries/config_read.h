// Reads the configuration: the queues, accounts, QOS, licenses, limits and reservations. PURE.
#ifndef XCE_CONTROLLER_STATE_QUERIES_CONFIG_READ_H_
#define XCE_CONTROLLER_STATE_QUERIES_CONFIG_READ_H_

#include <cstdint>
#include <string>

#include "controller/state/tables/tables.h"
#include "libxce/model/reply.h"

namespace xce::state {

// Changes when a setting changes, but not when jobs come and go. Never 0. Visits every record.
uint64_t config_digest(const Tables& tables);

// See State::configuration().
ConfigPage read_configuration(const Tables& tables, const std::string& after,
                              std::string* next_after);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_QUERIES_CONFIG_READ_H_
