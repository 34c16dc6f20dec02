#include "e2e/features/formats/cluster_version.h"

#include "common/base/version.h"
#include "e2e/framework/cluster.h"
#include "libxce/client/operations.h"

namespace xce::formats {

bool await_own_version(const std::string& masters) {
  constexpr e2e::milliseconds kLimit{30000};
  e2e::Client observer(masters);
  const auto has_own_version = [&] {
    ClusterStatus status;
    return client::cluster_status(observer.ctx(), &status) >= 0 &&
           status.version == version_text(own_version());
  };
  return e2e::wait_until(has_own_version, kLimit);
}

}  // namespace xce::formats
