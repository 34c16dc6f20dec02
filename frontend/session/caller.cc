#include "frontend/session/caller.h"

#include "absl/strings/str_cat.h"
#include "frontend/session/terminal.h"
#include "libxce/client/access.h"

namespace xce::cli {
namespace {

constexpr char kJobsArePrivate[] = "other users' jobs are private on this cluster";

bool hides_jobs(Session& session) {
  return read_access(session).value_or(AccessInfo()).viewer.hides_jobs;
}

}  // namespace

absl::StatusOr<AccessInfo> read_access(Session& session) {
  return session.read<AccessInfo>("cannot read the roles", [](xcecli_ctx_t ctx, AccessInfo* out) {
    return client::access_info(ctx, {}, out);
  });
}

bool may_do_all(const AccessInfo& access, authz::Right right) {
  return authz::scope_of(access.viewer.role, right) == authz::Scope::kAll;
}

absl::Status no_visible_job(Session& session, const std::string& names) {
  if (!hides_jobs(session)) return no_such_job(names);
  return absl::NotFoundError(
      absl::StrCat("there is no job ", names, " that you may see; ", kJobsArePrivate));
}

absl::Status forgotten(Session& session, const std::string& what) {
  if (!hides_jobs(session))
    return absl::NotFoundError(absl::StrCat(what, " is no longer known to the cluster"));
  return absl::NotFoundError(absl::StrCat(what, " is no longer visible to you; ", kJobsArePrivate));
}

void warn_of_private_usage(Session& session, bool from_jobs) {
  const Viewer viewer = read_access(session).value_or(AccessInfo()).viewer;
  if (from_jobs ? viewer.hides_jobs : viewer.hides_usage || viewer.hides_accounts)
    complain("warning: this cluster has private data, so the totals include only what you may see");
}

}  // namespace xce::cli
