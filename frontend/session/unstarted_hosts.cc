#include "frontend/session/unstarted_hosts.h"

#include <utility>

#include "common/base/status_macros.h"
#include "model/review/pool_hosts.h"
#include "model/types/policy.h"

namespace xce::cli {

absl::StatusOr<std::vector<Host>> read_possible_hosts(Session& session) {
  ASSIGN_OR_RETURN(auto hosts, session.read<std::vector<Host>>("cannot list hosts", client::hosts));
  ASSIGN_OR_RETURN(const auto policies,
                   session.read<std::vector<Policy>>("cannot list pools", client::policies));
  return with_unstarted_hosts(std::move(hosts), policies);
}

}  // namespace xce::cli
