// What the controllers permit while the base release is 0.4. These follow its present value, so a
// site that chooses a later one gets the stricter rules for all jobs. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_BASE_RELEASE_0_4_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_BASE_RELEASE_0_4_H_

#include "controller/state/tables/tables.h"

namespace xce::state {

// Whether an unfinished job keeps its access to its queue, account, QOS and licenses when they
// change. It waits for a limit that it no longer meets, instead of being held or refused.
inline bool jobs_stay_admitted(const Tables& tables) {
  return tables.follows(rule::kBaseRelease) && tables.meanings.base == BaseRelease::k04;
}

// Whether an owner can requeue a job that has ended because an administrator killed it, and signal
// one that an administrator has suspended, except with SIGCONT.
inline bool owners_have_rights_of_04(const Tables& tables) {
  return tables.follows(rule::kBaseRelease) && tables.meanings.base == BaseRelease::k04;
}

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_BASE_RELEASE_0_4_H_
