// The cluster's base release (model/meanings/base_release.h), and the one that applies to records
// from before 0.6. Those records are not rewritten, because there may be millions. PURE.
#ifndef XCE_CONTROLLER_STATE_COMPAT_MEANINGS_H_
#define XCE_CONTROLLER_STATE_COMPAT_MEANINGS_H_

#include <tuple>

#include "common/base/version.h"
#include "model/meanings/base_release.h"
#include "model/types/compatibility.h"

namespace xce::state {

struct Meanings {
  // Unset before cluster version 0.6.
  Compatibility current = Compatibility::kUnset;
  Compatibility earlier = Compatibility::kUnset;
  // Unset before cluster version 0.7.
  BaseRelease base = BaseRelease::kUnset;
  BaseRelease earlier_base = BaseRelease::kUnset;

  // The same with all values filled in, for a cluster of this version.
  Meanings at(ClusterVersion version) const {
    Meanings all = *this;
    if (current == Compatibility::kUnset) all.current = all.earlier = compatibility_at(version);
    if (base == BaseRelease::kUnset) all.base = all.earlier_base = base_release_at(version);
    return all;
  }

  // For a cluster that rises from `version` to 0.6 or later. `initial` is the site's choice, or
  // unset. In a new cluster, it also applies to the requests of its first moments.
  void begin_compatibility(ClusterVersion version, Compatibility initial) {
    current = earlier = compatibility_at(version);
    if (initial == Compatibility::kUnset) return;
    current = initial;
    if (version == kFirstVersion) earlier = initial;
  }
  // The same for 0.7 or later.
  void begin_base(ClusterVersion version, BaseRelease initial) {
    base = earlier_base = base_release_at(version);
    if (initial == BaseRelease::kUnset) return;
    base = initial;
    if (version == kFirstVersion) earlier_base = initial;
  }

  friend bool operator==(const Meanings& a, const Meanings& b) {
    return std::tie(a.current, a.earlier, a.base, a.earlier_base) ==
           std::tie(b.current, b.earlier, b.base, b.earlier_base);
  }
};

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_COMPAT_MEANINGS_H_
