#include "controller/service/connections.h"

#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/net/digest.h"
#include "controller/service/access/caller_roles.h"
#include "controller/service/access/host_credentials.h"
#include "model/codes/access.h"
#include "model/codes/service.h"
#include "model/configuration/records.h"
#include "spdlog/spdlog.h"

namespace xce::service {
namespace {

constexpr uint64_t kAnnouncementPeriodsPerSpread = 5;  // 2 s for 10,000 hosts with TLS

// A client id, or an operation id chosen by a caller, is private to that caller. Nobody else can
// read the answers, use up the id, or have their writes mistaken for repetitions.
ClientId session_key(const ClientId& id, const Identity& who) {
  const auto key =
      net::digest128(absl::StrCat("session ", id.hi, " ", id.lo, " ", name_of(who.role), " ",
                                  who.uid, " ", state::owner_of(who)));
  return {key[0], key[1]};
}

std::shared_ptr<const Identity> with_current_role(const state::State& state,
                                                  std::shared_ptr<const Identity> who) {
  if (!who->with_roles) return who;
  Identity current = *who;
  current.site_role = state.role_of(current);
  return std::make_shared<const Identity>(std::move(current));
}

}  // namespace

void Connections::open(const Request& hello) {
  const ClientId session = session_of(hello);
  const auto [at, first] = connections_.try_emplace(hello.conn);
  ConnectionInfo& connection = at->second;
  if (first) connection.hello_seq = hello.seq;
  connection.who = hello.who;
  connection.flow = hello.flow;
  connection.client = hello.client;
  connection.session = session;
  connection.load = hello.load;
  if (const auto* const token = std::get_if<ApiToken>(&hello.what)) connection.token = *token;
  if (!hello.who->instance_key.empty()) with_credential_.emplace(hello.who->name, hello.conn);
  if (hello.who->role == Role::kScheduler && hello.release != 0 && hello.release < own_version())
    older_schedulers_[hello.conn] = {hello.who->name, hello.release, session};
}

void Connections::close(ConnId id) {
  hub_->remove(id);
  if (auto older = older_schedulers_.extract(id);
      older && older.mapped().session == state_->scheduler().client)
    closed_scheduler_ = std::move(older.mapped());
  const auto it = connections_.find(id);
  if (it == connections_.end()) return;
  count_watches(&it->second, "", 0);
  with_credential_.erase({it->second.who->name, id});
  connections_.erase(it);
}

// Most writes can use the key that was computed for their connection's hello.
ClientId Connections::session_of(const Request& request) const {
  const ConnectionInfo* const connection = find(request.conn);
  if (connection != nullptr && connection->who == request.who &&
      connection->client == request.client)
    return connection->session;
  return session_key(request.client, *request.who);
}

const ConnectionInfo& Connections::touch(ConnId id, uint64_t now_ms) {
  ConnectionInfo& connection = connections_.at(id);
  connection.heard_ms = now_ms;
  return connection;
}

// ---- joins --------------------------------------------------------------------------------------

const ConnectionInfo* Connections::join(ConnId id) {
  const auto it = connections_.find(id);
  if (it == connections_.end()) return nullptr;
  ConnectionInfo& connection = it->second;
  // The entry of the join may also have removed the instance.
  if (!doubt_host_credential(*connection.who, *state_).empty()) return nullptr;
  connection.joined = true;
  const bool is_user = connection.who->role == Role::kUser;
  hub_->join(
      id, connection.who->role, connection.who->name, connection.flow,
      set_subscriber(id, is_user ? with_current_role(*state_, connection.joiner) : connection.who));
  // An API server hides private fields from other users itself.
  if (connection.who->role == Role::kApiserver)
    hub_->reveal_jobs_of(id, "", /*administrator=*/true);
  // Digests are part of the protocol that a worker accepts by announcing short leases.
  const auto host = state_->hosts().find(connection.who->name);
  if (connection.who->role == Role::kWorker && host != state_->hosts().end() &&
      host->second.short_lease_ms != 0)
    hub_->send_digests(id);
  // The entry of this join may have issued a reboot, which neither its answer nor a push reports.
  if (connection.who->role == Role::kWorker && host != state_->hosts().end() &&
      host->second.reboot->issued())
    hub_->send(id, std::make_shared<const Event>(host->second));
  spdlog::info("{} {} joined", name_of(connection.who->role), connection.who->name);
  return &connection;
}

void Connections::reset_joins() {
  for (auto& [id, connection] : connections_) connection.joined = false;
}

void Connections::end_pushes_of_instance(const std::string& host) {
  for (auto it = with_credential_.lower_bound({host, 0});
       it != with_credential_.end() && it->first == host; ++it)
    hub_->end(it->second);
}

bool Connections::close_if_revoked(const Request& request) {
  const ApiToken* token =
      request.ask == OpCode::kHello ? std::get_if<ApiToken>(&request.what) : nullptr;
  if (request.who->voucher == Role::kApiserver) {
    const ConnectionInfo* const connection = find(request.conn);
    if (connection != nullptr && connection->token) token = &*connection->token;
  }
  CodedText why;
  if (state::is_revoked(state_->certificates(), request.who->serial))
    why = code::kCertificateWasRevoked(request.who->serial);
  else if (token != nullptr && state::state_of(state_->tokens(), *token) == TokenState::kRevoked)
    why = code::kTokenWasRevoked();
  else
    return false;
  replies_->fail(request, why);
  replies_->post(CloseConn{request.conn, /*flush=*/true, why.text()});
  return true;
}

void Connections::close_revoked() {
  Request unasked;
  unasked.ask = OpCode::kHello;
  for (const auto& [id, connection] : connections_) {
    unasked.conn = id;
    unasked.who = connection.who;
    close_if_revoked(unasked);
  }
}

bool Connections::is_active_scheduler(const ConnectionInfo& connection) const {
  return connection.joined && connection.who->role == Role::kScheduler &&
         connection.session == state_->scheduler().client;
}

bool Connections::is_active_scheduler(ConnId id) const {
  const ConnectionInfo* const connection = find(id);
  return connection != nullptr && is_active_scheduler(*connection);
}

ConnId Connections::active_scheduler() const {
  for (const auto& [id, connection] : connections_)
    if (is_active_scheduler(connection)) return id;
  return 0;
}

const OlderScheduler* Connections::oldest_scheduler() const {
  const OlderScheduler* oldest = nullptr;
  if (closed_scheduler_ && closed_scheduler_->session == state_->scheduler().client)
    oldest = &*closed_scheduler_;
  for (const auto& [id, scheduler] : older_schedulers_)
    if (oldest == nullptr || scheduler.release < oldest->release) oldest = &scheduler;
  return oldest;
}

const OlderScheduler* Connections::older_scheduler(ConnId id) const {
  const auto it = older_schedulers_.find(id);
  return it == older_schedulers_.end() ? nullptr : &it->second;
}

// ---- subscriptions ------------------------------------------------------------------------------

void Connections::count_watches(ConnectionInfo* connection, const std::string& user, size_t jobs) {
  if (connection->watches != 0) {
    const auto before = watches_.find(connection->watcher);
    before->second -= connection->watches;
    if (before->second == 0) watches_.erase(before);
  }
  connection->watcher = user;
  connection->watches = jobs;
  if (jobs != 0) watches_[user] += jobs;
}

void Connections::subscribe(const Request& request) {
  ConnectionInfo& connection = connections_.at(request.conn);
  const auto& what = std::get<Subscription>(request.what);
  const Identity& who = *request.who;
  count_watches(&connection, "", 0);
  const uint64_t limit = state::is_limited(who) ? state_->limits().of(who.user).watches : 0;
  const auto others = watches_.find(who.user);
  const uint64_t watched = others == watches_.end() ? 0 : others->second;
  if (limit != 0 && !what.jobs.empty() && watched + what.jobs.size() > limit) {
    hub_->remove(request.conn);
    replies_->fail(request, code::kWatchLimit(who.user, watched, what.jobs.size(), limit));
    return;
  }
  count_watches(&connection, who.user, what.jobs.size());
  const auto describe_subscriber = [&] {
    if (who.role == Role::kApiserver)
      hub_->reveal_jobs_of(request.conn, "", /*administrator=*/true);
    if (who.role == Role::kUser)
      hub_->reveal_jobs_of(request.conn, who.user, state::is_privileged(who));
  };
  if (what.jobs.empty()) {
    hub_->subscribe(request.conn, who.role, who.name, connection.flow, what.from,
                    set_subscriber(request.conn, request.who));
    describe_subscriber();
  } else if (who.role == Role::kUser || who.role == Role::kApiserver) {
    hub_->watch(request.conn, who.role, connection.flow, what.jobs,
                set_subscriber(request.conn, request.who));
    describe_subscriber();
  } else {
    replies_->fail(request, code::kDaemonCannotWatchJobs());
    return;
  }
  replies_->succeed(request);
}

push::Hub::Restriction Connections::set_subscriber(ConnId id, std::shared_ptr<const Identity> who) {
  if (who->role != Role::kUser && who->role != Role::kApiserver) return nullptr;
  ConnectionInfo& connection = connections_.at(id);
  connection.subscriber = std::move(who);
  connection.sees_private_fields = state::is_privileged(*connection.subscriber);
  connection.restriction = restriction_of(*state_, *connection.subscriber);
  return connection.restriction;
}

void Connections::check_rights(ConnId id, ConnectionInfo* connection) {
  if (connection->subscriber == nullptr) return;
  connection->subscriber = with_current_role(*state_, connection->subscriber);
  const auto hash = [](const auto& viewer) { return viewer ? settings_hash(*viewer) : 0; };
  if (state::refusal_if_blocked(state_->access(), *connection->subscriber).empty() &&
      connection->sees_private_fields == state::is_privileged(*connection->subscriber) &&
      hash(connection->restriction) == hash(restriction_of(*state_, *connection->subscriber)))
    return;
  connection->subscriber = nullptr;
  hub_->end(id);
}

bool Connections::is_subscriber(const Request& request) const {
  const ConnectionInfo* const connection = find(request.conn);
  return connection != nullptr && connection->subscriber != nullptr &&
         connection->who->role == Role::kUser && request.who->role == Role::kUser;
}

void Connections::follow_subscriber(const Request& request) {
  if (request.ask == OpCode::kJoin) connections_.at(request.conn).joiner = request.who;
  if (is_write(request.ask) || !is_subscriber(request)) return;
  ConnectionInfo& connection = connections_.at(request.conn);
  const Identity& before = *connection.subscriber;
  if (before.with_roles == request.who->with_roles && before.groups == request.who->groups) return;
  connection.subscriber = request.who;
  check_rights(request.conn, &connection);
}

void Connections::follow_rights() {
  if (std::exchange(rights_version_, state_->rights_version()) == state_->rights_version()) return;
  for (auto& [id, connection] : connections_) check_rights(id, &connection);
}

void Connections::unsubscribe(const Request& request) {
  hub_->remove(request.conn);
  connections_.at(request.conn).subscriber = nullptr;
  count_watches(&connections_.at(request.conn), "", 0);
  replies_->succeed(request);
}

void Connections::add_usage(std::vector<LimitUse>* uses) const {
  std::map<std::string, uint64_t> per_user;
  for (const auto& [id, connection] : connections_) ++per_user[state::owner_of(*connection.who)];
  uint64_t watched = 0;
  for (const auto& [user, jobs] : watches_) watched += jobs;
  for (LimitUse& use : *uses) {
    const bool all = use.user == state::kAllUsers;
    const auto own = watches_.find(use.user);
    use.used.connections = all ? connections_.size() : per_user[use.user];
    use.used.watches = all ? watched : own == watches_.end() ? 0 : own->second;
  }
}

void Connections::add_loads(std::vector<Host>* hosts) const {
  for (Host& host : *hosts) {
    if (host.state >= HostState::kUnreachable) continue;
    const ConnectionInfo* const worker = find(hub_->worker_of(host.attrs.name));
    if (worker != nullptr && !worker->load.empty()) host.load = worker->load;
  }
}

// ---- hello --------------------------------------------------------------------------------------

// Empty if there is only one controller, which may not know its own public address.
std::vector<HostPort> Connections::members() const {
  std::vector<HostPort> out;
  const std::vector<consensus::Member>& members = replica_->members().all;
  for (const consensus::Member& member : members)
    if (members.size() > 1) out.push_back({member.host, member.port});
  return out;
}

HelloReply Connections::hello_body(const Request& request) const {
  HelloReply body;
  body.node_id = node_->id();
  body.applied = state_->applied();
  body.server_ms = time_->time_ms();
  body.version = kRelease;
  body.scheduler_epoch = state_->scheduler().epoch;
  body.members = members();
  // Only programs of 0.7 read these.
  const state::Meanings meanings = state_->meanings();
  body.compatibility = meanings.current;
  body.earlier_compatibility = meanings.earlier;
  body.base_release = meanings.base;
  body.earlier_base_release = meanings.earlier_base;
  body.slurm_release = state_->slurm_release();
  body.cluster_name = state_->cluster_name();
  const ConnectionInfo* const connection = find(request.conn);
  body.joined = connection != nullptr && connection->joined && hub_->subscribed(request.conn) &&
                (connection->left_out == 0 || connection->left_out > state_->version());
  if (request.who->role == Role::kWorker && doubt_host_credential(*request.who, *state_).empty()) {
    body.outbox_applied = state_->outbox_applied(request.who->name);
    const auto host = state_->hosts().find(request.who->name);
    body.host_known = host != state_->hosts().end();
    // A resent join gets the answer of the primary that applied it, and changes nothing.
    if (body.host_known && host->second.joined_term != node_->role().term) body.joined = false;
    if (body.joined && body.host_known) body.lease_ms = host->second.lease_ms;
  }
  return body;
}

// A client learns the controllers from the answer to its hello, so that answer is sent again, even
// to an idle client. Standbys do this too: their clients connected when they were the primary, and
// may not have noticed the change. The same answer carries the cluster's settings.
void Connections::announce_members() {
  std::vector<HostPort> current = members();
  const state::Meanings meanings = state_->meanings();
  if (current == announced_members_ && meanings == announced_meanings_ &&
      state_->slurm_release() == announced_slurm_release_ &&
      state_->cluster_name() == announced_cluster_name_)
    return;
  announced_slurm_release_ = state_->slurm_release();
  announced_cluster_name_ = state_->cluster_name();
  announced_meanings_ = meanings;
  announced_members_ = std::move(current);
  for (const auto& [id, connection] : connections_) answer_hello_again(id, connection);
}

// Workers of a large cluster keep a spare connection to each standby, and rejoin as soon as it
// answers as the primary. The announcements are paced, so that users' requests get through too.
void Connections::plan_announcements(uint64_t now_ms, uint32_t spread_ms) {
  announcements_.clear();
  if (spread_ms == 0) return;
  for (const auto& [id, connection] : connections_)
    if (connection.who->role == Role::kWorker) announcements_.emplace_back(now_ms, id);
  const uint64_t period_ms = spread_ms / kAnnouncementPeriodsPerSpread;
  for (size_t i = 0; i < announcements_.size(); ++i)
    announcements_[i].first += period_ms * i / announcements_.size();
}

// An announcement needs no read barrier, because it renews no lease.
void Connections::announce_primary(uint64_t now_ms) {
  while (!announcements_.empty() && announcements_.front().first <= now_ms) {
    const ConnId id = announcements_.front().second;
    announcements_.pop_front();
    const ConnectionInfo* const connection = find(id);
    if (connection != nullptr && !connection->joined && node_->serving())
      answer_hello_again(id, *connection);
  }
}

void Connections::answer_hello_again(ConnId id, const ConnectionInfo& connection) {
  Request hello;
  hello.conn = id;
  hello.seq = connection.hello_seq;
  hello.who = connection.who;
  hello.ask = OpCode::kHello;
  Answer again = node_->serving() ? replies_->answer_to(hello) : replies_->refusal_to(hello);
  again.body = hello_body(hello);
  again.counted = false;  // no request is in flight
  replies_->post(std::move(again));
}

}  // namespace xce::service
