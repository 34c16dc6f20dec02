// Where the hosts are. A host's location is its worker's setting, or else its rack in the topology,
// or else its NVLink domain. These functions also give hosts their weights. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_SITE_LOCATIONS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_SITE_LOCATIONS_H_

#include "controller/state/tables/tables.h"

namespace xce::state {

// Call when the host's attributes have changed.
void locate_host(ApplyContext& context, Host& host);
// Call when the topology or the weights have changed. Allocations keep their locations.
void locate_all_hosts(ApplyContext& context);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_SITE_LOCATIONS_H_
