// The cluster's compatibility setting (model/types/compatibility.h), and the value that applies to
// records from before 0.6. Those records are not rewritten, because there may be millions. PURE.
#ifndef XCE_CONTROLLER_STATE_COMPAT_MEANINGS_H_
#define XCE_CONTROLLER_STATE_COMPAT_MEANINGS_H_

#include "common/base/version.h"
#include "model/types/compatibility.h"

namespace xce::state {

struct Meanings {  // both are unset before cluster version 0.6
  Compatibility current = Compatibility::kUnset;
  Compatibility earlier = Compatibility::kUnset;

  // The same with both values filled in, for a cluster of this version.
  Meanings at(ClusterVersion version) const {
    if (current != Compatibility::kUnset) return *this;
    return {compatibility_at(version), compatibility_at(version)};
  }
};

// The meanings of a cluster that rises from `version` to 0.6. `initial` is the site's choice, or
// unset. In a new cluster, it also applies to the requests of its first moments.
inline Meanings first_meanings(ClusterVersion version, Compatibility initial) {
  const Compatibility before = compatibility_at(version);
  if (initial == Compatibility::kUnset) return {before, before};
  return {initial, version == kFirstVersion ? initial : before};
}

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_COMPAT_MEANINGS_H_
