// Converts the state of a cluster that release 0.1 ran (compat/release_0_1.h). PURE.
#ifndef XCE_CONTROLLER_STATE_UPGRADE_0_1_H_
#define XCE_CONTROLLER_STATE_UPGRADE_0_1_H_

#include "controller/state/state.h"

namespace xce::state {

// Converts a state of version 0.1 to kFirstVersion; leaves any other state alone. Neighbouring
// waiting tasks of an array become one record, so that they count once against their user's budget.
// Takes time in proportion to the state.
void upgrade_from_0_1(State* state);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_UPGRADE_0_1_H_
