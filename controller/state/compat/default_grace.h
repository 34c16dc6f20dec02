// The default grace period by which an entry is applied. PURE.
#ifndef XCE_CONTROLLER_STATE_COMPAT_DEFAULT_GRACE_H_
#define XCE_CONTROLLER_STATE_COMPAT_DEFAULT_GRACE_H_

#include <cstdint>

#include "controller/state/compat/rules.h"
#include "model/types/grace.h"

namespace xce::state {

inline uint32_t default_grace_s(ClusterVersion version) {
  constexpr uint32_t kBefore08S = 5;
  return rule::kOneGracePeriod.holds_at(version) ? kDefaultGraceS : kBefore08S;
}

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_COMPAT_DEFAULT_GRACE_H_
