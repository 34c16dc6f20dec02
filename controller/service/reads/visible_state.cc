#include "controller/service/reads/visible_state.h"

#include <algorithm>
#include <utility>

#include "common/base/loopback.h"
#include "controller/service/access/caller_roles.h"
#include "controller/service/array_ids.h"
#include "model/access/privacy.h"

namespace xce::service {
namespace {

template <typename Record>
auto first_behind(const std::map<std::string, Record>& all, const std::string& after) {
  return after.empty() ? all.begin() : all.upper_bound(after);
}

template <typename Record>
Record without_hidden(const Viewer& viewer, Record record) {
  authz::remove_hidden(viewer, &record);
  return record;
}

}  // namespace

Viewer viewer_for_read(const state::State& state, const Identity& who) {
  if (const std::shared_ptr<const Viewer> restriction = restriction_of(state, who))
    return *restriction;
  Viewer viewer;
  viewer.user = who.user;
  return viewer;
}

VisibleState::VisibleState(const state::State& state, const Identity& who)
    : state_(state), who_(who), viewer_(viewer_for_read(state, who)) {}

bool VisibleState::sees(const Job& job) const {
  return viewer_.sees_job(job.spec.user, job.spec.account);
}

const Job* VisibleState::job(JobId id) const {
  const Job* const found = state_.job(id);
  return found != nullptr && sees(*found) ? found : nullptr;
}

JobId VisibleState::job_meant(JobId id) const { return service::job_meant(state_, id); }

std::vector<JobId> VisibleState::with_first_tasks(std::vector<JobId> ids) const {
  return service::with_first_tasks(state_, std::move(ids));
}

bool VisibleState::has_left(JobId id) const {
  return id != 0 && id < state_.next_job() && state_.job(id) == nullptr;
}

JobFilter VisibleState::narrowed(JobFilter filter) const {
  if (!viewer_.hides_jobs || (filter.user == who_.user && !who_.user.empty())) return filter;
  if (filter.user.empty() && viewer_.coordinated.empty() && !who_.user.empty())
    filter.user = who_.user;
  else
    filter.viewer = std::make_shared<const Viewer>(viewer_);
  return filter;
}

state::JobPage VisibleState::jobs(JobFilter filter, size_t max_rows) const {
  return state_.jobs(narrowed(std::move(filter)), max_rows);
}

std::optional<Host> VisibleState::host(const std::string& name) const {
  const auto found = state_.hosts().find(name);
  if (found == state_.hosts().end()) return std::nullopt;
  return without_hidden(viewer_, found->second);
}

void VisibleState::visit_hosts(const std::string& after, Visitor<Host> visit) const {
  for (auto it = first_behind(state_.hosts(), after); it != state_.hosts().end(); ++it) {
    const auto& [name, host] = *it;
    if (!(viewer_.is_restricted() ? visit(name, without_hidden(viewer_, host)) : visit(name, host)))
      return;
  }
}

void VisibleState::visit_policies(const std::string& after, Visitor<Policy> visit) const {
  for (auto it = first_behind(state_.policies(), after); it != state_.policies().end(); ++it) {
    const auto& [key, policy] = *it;
    if (!authz::sees_policy(viewer_, policy)) continue;
    if (!(viewer_.is_restricted() ? visit(key, without_hidden(viewer_, policy))
                                  : visit(key, policy)))
      return;
  }
}

std::vector<User> VisibleState::users(const std::string& after, size_t most) const {
  if (!viewer_.is_restricted()) return state_.users(after, most);
  const User* const own = state_.user(viewer_.user);
  if (own == nullptr || (!after.empty() && own->name <= after)) return {};
  return {*own};
}

LedgerPage VisibleState::usage(const LedgerQuery& query, int64_t now_ms,
                               std::optional<state::LedgerKey>* position) const {
  return state::read_ledger(state_.ledger(), query, now_ms, position, viewer_);
}

LedgerPage VisibleState::book(const state::BookQuery& asked,
                              std::vector<std::string>* position) const {
  if (asked.query.book == LedgerBook::kHostPeriods)
    return state::read_host_periods(state_.books(), state_.host_history(), asked, position);
  return state::read_tallies(state_.books(), asked, viewer_, position);
}

void VisibleState::visit_corrections(absl::FunctionRef<bool(const LedgerCorrection&)> visit) const {
  for (const LedgerCorrection& one : state_.ledger().head().corrections)
    if (authz::sees_usage(viewer_, one.account, one.user) && !visit(one)) return;
}

AccessInfo VisibleState::access(ApiToken token) const {
  AccessInfo info;
  info.viewer = state_.viewer(who_);
  info.policy = state_.access();
  if (info.viewer.hides_accounts) info.policy.administrators = info.policy.operators = {};
  if (!state::has_right(who_, authz::Right::kSeeHidden)) info.policy.blocked_users.clear();
  if (token.user.empty() || !state::has_right(who_, authz::Right::kTokens)) token.user = who_.user;
  if (!token.id.empty()) info.token = state::state_of(state_.tokens(), token);
  return info;
}

std::optional<std::vector<LimitUse>> VisibleState::limit_use(const std::string& user) const {
  if (user != state::owner_of(who_) && !state::has_right(who_, authz::Right::kWorkload))
    return std::nullopt;
  return state_.limit_use(user);
}

std::optional<ConfigPage> VisibleState::configuration(const std::string& after,
                                                      std::string* next_after) const {
  if (!state::has_right(who_, authz::Right::kConfiguration)) return std::nullopt;
  return state_.configuration(after, next_after);
}

std::optional<std::vector<WorkloadRow>> VisibleState::workload(JobId after,
                                                               JobId* next_after) const {
  if (!state::has_right(who_, authz::Right::kWorkload)) return std::nullopt;
  return state_.workload(after, next_after);
}

void VisibleState::visit_services(const std::string& after, Visitor<ServiceRecord> visit) const {
  const state::ServiceTable& all = state_.services();
  for (auto it = all.upper_bound(after); it != all.end(); ++it) {
    const ServiceRecord& stored = it->second.record;
    JobSpec owner;
    owner.user = stored.user;
    owner.account = stored.account;
    const bool manages = state_.may_control(who_, owner);
    const std::vector<std::string>& users = stored.allowed_users;
    if (!manages && std::find(users.begin(), users.end(), who_.user) == users.end()) continue;
    ServiceRecord record = stored;
    for (ServiceReplica& replica : record.replicas) {
      const Job* const found = manages ? state_.job(replica.job) : job(replica.job);
      if (found == nullptr) continue;
      replica.job_state = found->state;
      replica.job_reason = found->reason.text();
      if (!has_hosts(found->state)) continue;
      replica.host = found->allocs.front().host;
      replica.port = found->attempts->port;
      if (const auto host = state_.hosts().find(replica.host); host != state_.hosts().end()) {
        const HostAttrs& attrs = host->second.attrs;
        // On another machine, a loopback address would lead to the wrong host.
        const bool is_usable = !attrs.ip_address.empty() && !is_loopback_address(attrs.ip_address);
        replica.address = is_usable ? attrs.ip_address : attrs.address;
      }
    }
    if (!visit(it->first, record)) break;
  }
}

const state::CertificateTable* VisibleState::certificates() const {
  return state::has_right(who_, authz::Right::kControllers) ? &state_.certificates() : nullptr;
}

bool VisibleState::visit_tokens(const std::string& user, state::TokenTable::key_type after,
                                absl::FunctionRef<bool(const ApiToken&)> visit) const {
  const bool of_all = user == state::kAllUsers;
  if ((of_all || user != who_.user) && !state::has_right(who_, authz::Right::kTokens)) return false;
  if (!of_all) after = std::max(after, {user, ""});
  for (auto it = state_.tokens().upper_bound(after);
       it != state_.tokens().end() && (of_all || it->first.first == user); ++it) {
    if (!visit(it->second)) break;
  }
  return true;
}

}  // namespace xce::service
