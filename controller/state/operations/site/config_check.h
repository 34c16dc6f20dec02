// Decides whether a change of the configuration is valid, without changing anything. Only the
// resulting configuration is checked, so the order of the records does not matter. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_SITE_CONFIG_CHECK_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_SITE_CONFIG_CHECK_H_

#include "controller/state/tables/tables.h"

namespace xce::state {

// The policy that holds this record.
Policy policy_with(const Association& association);
Policy policy_with(const Qos& qos);
Policy policy_with(const License& license);
Policy policy_with(const Topology& topology);
Policy policy_with(const Pool& pool);

// In a refusal, `count` is the position of the record at fault in change.put, from 1, or 0.
Result check_config_change(const Tables& tables, const ConfigChange& change);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_SITE_CONFIG_CHECK_H_
