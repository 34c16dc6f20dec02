#include "controller/service/access/caller_roles.h"

#include <utility>

#include "controller/service/access/owner.h"

namespace xce::service {
namespace {

// Root on any host that runs a user's job can act as that user, so only a login host's word counts
// for a role.
bool may_have_role(const ServiceOptions& options, const Request& request) {
  const Identity& who = *request.who;
  if (who.role != Role::kUser || request.without_roles || state::is_exempt(who)) return false;
  if (who.voucher == Role::kNone) return true;
  return who.uid != kNobodyId &&
         (who.voucher != Role::kWorker || options.login_hosts.contains(who.name));
}

}  // namespace

bool needs_groups_for_role(const state::State& state, const ServiceOptions& options,
                           const Request& request) {
  return !request.groups_known && may_have_role(options, request) && state.has_roles_for_groups();
}

void resolve_role(const state::State& state, const ServiceOptions& options, Request* request) {
  // Nothing is hidden from the owner of a private cluster.
  const bool owner_reads = !is_write(request->ask) && !state.access().private_data.empty() &&
                           options.owner_is_admin && is_owner(options.operator_uid, *request->who);
  if (!state.has_roles() && !request->who->with_roles && !owner_reads) return;
  if (!may_have_role(options, *request)) return;
  Identity who = *request->who;
  who.groups = request->groups;
  who.site_role = state.role_of(who);
  who.with_roles = who.site_role != SiteRole::kUser;
  if (owner_reads && who.site_role != SiteRole::kAdministrator) {
    who.site_role = SiteRole::kOperator;
    who.with_roles = false;  // so that it is not looked up again
  }
  if (who.site_role != SiteRole::kUser || request->who->with_roles)
    request->who = std::make_shared<const Identity>(std::move(who));
}

std::shared_ptr<const Viewer> restriction_of(const state::State& state, const Identity& who) {
  if (state.access().private_data.empty()) return nullptr;
  auto viewer = std::make_shared<const Viewer>(state.viewer(who));
  return viewer->is_restricted() ? viewer : nullptr;
}

}  // namespace xce::service
