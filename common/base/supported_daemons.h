// Which daemons can share a cluster with this release: those of the two releases before it. Clients
// and stored data of every release stay supported. PURE.
#ifndef XCE_COMMON_BASE_SUPPORTED_DAEMONS_H_
#define XCE_COMMON_BASE_SUPPORTED_DAEMONS_H_

#include "common/base/version.h"

namespace xce {

inline ClusterVersion oldest_daemon_version() { return own_version() - 2; }

// A daemon that names no release is not known to be too old.
inline bool is_unsupported_daemon(ClusterVersion release) {
  return release != 0 && release < oldest_daemon_version();
}

}  // namespace xce

#endif  // XCE_COMMON_BASE_SUPPORTED_DAEMONS_H_
