// Changes many records of the configuration in one command. PURE.
//
// config_check.h validates the whole change first. Storing the records then cannot fail, so a
// change is applied completely or not at all.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_SITE_CONFIG_CHANGE_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_SITE_CONFIG_CHANGE_H_

#include "controller/state/tables/tables.h"

namespace xce::state {

// For administrators. Records that are replaced keep their counters and usage. E_XCE_STALE: the
// configuration no longer has change.base_digest.
Result change_config(ApplyContext& context, const Command& command, const ConfigChange& change);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_SITE_CONFIG_CHANGE_H_
