// Tells when a cluster with older data has reached this build's version.
#ifndef XCE_E2E_FRAMEWORK_CLUSTER_VERSION_H_
#define XCE_E2E_FRAMEWORK_CLUSTER_VERSION_H_

#include "e2e/framework/client.h"

namespace xce::e2e {

// Until all controllers have met, the cluster asks clients to retry what is new in this release.
// Returns false after 30 seconds.
bool await_own_version(xcecli_ctx_t ctx);

}  // namespace xce::e2e

#endif  // XCE_E2E_FRAMEWORK_CLUSTER_VERSION_H_
