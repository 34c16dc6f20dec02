// Tells when a new cluster has reached this build's version.
#ifndef XCE_E2E_FEATURES_FORMATS_CLUSTER_VERSION_H_
#define XCE_E2E_FEATURES_FORMATS_CLUSTER_VERSION_H_

#include <string>

namespace xce::formats {

// Until then, the cluster asks for retries, which libxce makes and a replay cannot. Returns false
// after 30 seconds.
bool await_own_version(const std::string& masters);

}  // namespace xce::formats

#endif  // XCE_E2E_FEATURES_FORMATS_CLUSTER_VERSION_H_
