// The contents of a State, for the files that define its methods. PURE.
#ifndef XCE_CONTROLLER_STATE_STATE_IMPL_H_
#define XCE_CONTROLLER_STATE_STATE_IMPL_H_

#include "controller/state/queries/config_read.h"
#include "controller/state/queries/digest.h"
#include "controller/state/tables/tables.h"

namespace xce::state {

struct StateImpl {
  Tables tables;
  Digester digester;
  PolicyHashes policy_hashes;
};

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_STATE_IMPL_H_
