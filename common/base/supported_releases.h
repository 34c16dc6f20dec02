// Which daemons and clients can work with this release: those of the release before it. Stored data
// of every release stays supported. PURE.
#ifndef XCE_COMMON_BASE_SUPPORTED_RELEASES_H_
#define XCE_COMMON_BASE_SUPPORTED_RELEASES_H_

#include "common/base/version.h"

namespace xce {

inline ClusterVersion oldest_supported_version() { return own_version() - 1; }

// A program that names no release is not known to be too old.
inline bool is_unsupported(ClusterVersion release) {
  return release != 0 && release < oldest_supported_version();
}

}  // namespace xce

#endif  // XCE_COMMON_BASE_SUPPORTED_RELEASES_H_
