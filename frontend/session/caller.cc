#include "frontend/session/caller.h"

#include <unistd.h>

#include "frontend/session/terminal.h"
#include "libxce/client/access.h"

namespace xce::cli {

absl::StatusOr<AccessInfo> read_access(Session& session) {
  return session.read<AccessInfo>("cannot read the roles", [](xcecli_ctx_t ctx, AccessInfo* out) {
    return client::access_info(ctx, {}, out);
  });
}

bool knows_roles(const AccessInfo& access) {
  return !access.viewer.user.empty() || access.viewer.role != SiteRole::kUser;
}

bool may_do_all(const AccessInfo& access, authz::Right right) {
  if (!knows_roles(access)) return getuid() == 0;
  return authz::scope_of(access.viewer.role, right) == authz::Scope::kAll;
}

void warn_of_private_usage(Session& session, bool from_jobs) {
  const Viewer viewer = read_access(session).value_or(AccessInfo()).viewer;
  if (from_jobs ? viewer.hides_jobs : viewer.hides_usage || viewer.hides_accounts)
    complain("warning: this cluster has private data, so the totals include only what you may see");
}

}  // namespace xce::cli
