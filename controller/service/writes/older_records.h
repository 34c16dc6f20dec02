// A client replaces whole records of the configuration, so an older one would reset the settings
// that it does not know. The `$since` annotations of the schema say which those are. PURE.
#ifndef XCE_CONTROLLER_SERVICE_WRITES_OLDER_RECORDS_H_
#define XCE_CONTROLLER_SERVICE_WRITES_OLDER_RECORDS_H_

#include "common/base/version.h"
#include "controller/state/state.h"
#include "model/types/command.h"

namespace xce::service {

// Gives the records of `change` the stored values of the settings that are newer than `release`.
void keep_newer_settings(const state::State& state, ClusterVersion release, ConfigChange* change);
// The same for one QOS. The flags of PolicyControl cover the settings up to 0.7.
void keep_newer_settings(const state::State& state, ClusterVersion release, PolicyControl* control);

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_WRITES_OLDER_RECORDS_H_
