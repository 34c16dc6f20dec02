#include "e2e/framework/cluster_version.h"

#include "common/base/version.h"
#include "e2e/framework/cluster.h"
#include "libxce/client/operations.h"

namespace xce::e2e {

bool await_own_version(xcecli_ctx_t ctx) {
  constexpr milliseconds kLimit{30000};
  const auto has_own_version = [ctx] {
    ClusterStatus status;
    return client::cluster_status(ctx, &status) >= 0 &&
           status.version == version_text(own_version());
  };
  return wait_until(has_own_version, kLimit);
}

}  // namespace xce::e2e
