#include "cli/commands/config/config_session.h"

#include "absl/strings/str_cat.h"
#include "common/base/version.h"

namespace xce::cli {

absl::StatusOr<std::unique_ptr<Session>> open_for_config(const Context& context) {
  ASSIGN_OR_RETURN(auto session, Session::open(context.connection));
  ASSIGN_OR_RETURN(
      const auto status,
      session->read<ClusterStatus>("cannot read the cluster version", client::cluster_status));
  if (version_of(status.version + ".0") <= own_version()) return session;
  return absl::FailedPreconditionError(absl::StrCat("the cluster has version ", status.version,
                                                    ", and may have settings that xce ", kRelease,
                                                    " does not know; upgrade xce"));
}

}  // namespace xce::cli
