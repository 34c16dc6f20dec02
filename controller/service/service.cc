#include "controller/service/service.h"

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/base/check.h"
#include "common/base/crash_point.h"
#include "common/base/host_port.h"
#include "controller/service/access/caller_roles.h"
#include "controller/service/access/host_credentials.h"
#include "controller/service/access/owner.h"
#include "controller/service/access/rights.h"
#include "controller/service/time/state_time.h"
#include "controller/service/writes/cluster_identity.h"
#include "model/codes/data_loss.h"
#include "model/codes/restores.h"
#include "model/codes/service.h"
#include "model/wire/codec.h"
#include "spdlog/spdlog.h"

namespace xce::service {
namespace {

constexpr size_t kMaxWaitingBytes = 32 * 1024 * 1024;  // of one person's requests
constexpr int64_t kMaxOutboxBytes = 8 * 1024 * 1024;   // of answers that wait to be encoded
constexpr int64_t kMaxCatchUpWaitMs = 500;
constexpr size_t kEventsPerPiece = 1024;

// A new primary lets requests wait briefly while it applies its log. A refused client would back
// off beyond the moment when it can be served, and its handshakes would slow the replay.
bool will_serve_soon(const LocalNode& node, const Timekeeper& time) {
  if (node.role().role != NodeRole::kLeader || node.role().ready || !node.disk_ok()) return false;
  const int64_t elected_ms_ago = time.time_ms() - node.elections().last_ms;
  return elected_ms_ago >= 0 && elected_ms_ago < kMaxCatchUpWaitMs;
}

// Other requests wait for a read barrier only to confirm the refusal of a host's credential.
bool is_for_reader(OpCode ask) {
  return is_read(ask) || ask == OpCode::kHello || ask == OpCode::kJobLog ||
         ask == OpCode::kSchedAdmin;
}

bool may_be_repeat(const Request& write) {
  const auto* const spec = std::get_if<JobSpec>(std::get_if<Op>(&write.what));
  return write.resent || write.op_hash != 0 || (spec != nullptr && !spec->submit_key.empty());
}

// The state machine decides about a write that may be a repeat, because an earlier attempt may have
// been applied. A hello is answered, so that the client gets the refusal for its request. A standby
// redirects.
bool is_refused_at_once_if_blocked(const Request& request, bool is_serving) {
  if (request.ask == OpCode::kHello || request.ask == OpCode::kAuditDenial) return false;
  if (is_write(request.ask)) return is_serving && !may_be_repeat(request);
  return is_serving || request.stale_ok || request.ask == OpCode::kAuditRead;
}

std::string refused_worker_key(ConnId conn) { return absl::StrCat("refused-worker/", conn); }

}  // namespace

Service::Service(ServiceOptions options, Clock clock, state::State* state, Replica* replica,
                 Outlet outlet, history::Archive* archive)
    : options_(std::move(options)),
      state_(state),
      replica_(replica),
      outlet_(std::move(outlet)),
      archive_(archive),
      hub_(options_.hub),
      time_(std::move(clock), options_.node_id, replica),
      node_(options_.node_id, replica, &time_),
      replies_(&options_, state, replica, &time_, &node_),
      connections_(state, replica, &time_, &node_, &hub_, &replies_),
      hosts_(&options_, state, &node_, &connections_, &hub_),
      reach_(&options_, state, replica, &node_),
      scheduler_(&options_, state, &connections_, &hub_),
      writer_(&options_, state, replica, &time_, &node_, &replies_, &connections_, &hosts_,
              [this](ConnId conn, const CodedText& refusal) {
                refusal.empty() ? joined(conn) : join_refused(conn, refusal);
              }),
      reads_(replica, &node_, &replies_,
             [this](Request request) {
               const Sender sender = sender_of(*request.who);
               queue_.add(sender, {std::move(request), true});
             }),
      daemons_(&options_, &time_, &node_, &connections_, &hub_, &replies_, &query_gate_),
      reader_(state, archive, &connections_, &daemons_, &replies_, &time_),
      admin_(replica, &node_, &replies_),
      backups_(replica, &node_, &connections_, &replies_),
      status_(state, replica, &time_, &node_, &reach_, &scheduler_, &alarms_) {
  hub_.restored(state_->applied());
  tell_limits();
}

// ---- what comes in ------------------------------------------------------------------------------

void Service::take(std::vector<Inbound> batch) {
  for (Inbound& each : batch) {
    if (auto* request = std::get_if<Request>(&each)) enqueue(std::move(*request));
    if (const auto* gone = std::get_if<Closed>(&each)) closed(gone->conn);
    if (auto* peer = std::get_if<PeerConnection>(&each))
      replica_->adopt_peer(peer->fd, std::move(peer->already_read), std::move(peer->tls));
  }
}

// These answers hold only settings, which one step of an entry changes whole. A worker's hello
// also renews leases, and a first hello must precede the connection's other requests.
bool Service::answer_liveness_check(const Request& request) {
  const bool is_hello = request.ask == OpCode::kHello && request.who->role != Role::kWorker;
  if (!is_hello && request.ask != OpCode::kNop) return false;
  if (!serving() || connections_.find(request.conn) == nullptr) return false;
  if (request.who->role == Role::kScheduler) connections_.touch(request.conn, time_.now_ms());
  std::vector<Outgoing> waiting = replies_.take();  // for the end of the entry
  if (is_hello) {
    if (!request.groups_known) connections_.open(request);
    reader_.answer(request);
  } else {
    replies_.succeed(request);
  }
  flush_replies();
  for (Outgoing& each : waiting) replies_.post(std::move(each));
  return true;
}

void Service::flush_replies() {
  if (std::vector<Outgoing> outgoing = replies_.take(); !outgoing.empty())
    outlet_(std::move(outgoing));
}

void Service::enqueue(Request&& request) {
  if (connections_.close_if_revoked(request)) return;
  if (request.ask == OpCode::kHello && !request.groups_known) {
    connections_.open(request);
    if (request.who->role == Role::kWorker && doubt_host_credential(*request.who, *state_).empty())
      reach_.on_hello(request.who->name, time_.now_ms());
  }
  const Sender sender = sender_of(*request.who);
  if (sender.person && queue_.bytes(sender) > kMaxWaitingBytes) {
    replies_.fail(request, code::kTooManyRequests());
    return;
  }
  const size_t bytes = request.bytes;
  queue_.add(sender, {std::move(request), false}, bytes);
}

void Service::joined(ConnId conn) {
  const ConnectionInfo* const connection = connections_.join(conn);
  if (connection == nullptr) return;
  const Identity& who = *connection->who;
  if (who.role == Role::kWorker) hosts_.on_joined(who.name, time_.now_ms());
  if (who.role == Role::kScheduler) scheduler_.mark_present(time_.now_ms());
  if (connections_.is_active_scheduler(conn)) query_gate_.on_scheduler_joined();
  alarms_.clear(refused_worker_key(conn));
}

void Service::join_refused(ConnId conn, const CodedText& why) {
  const ConnectionInfo* const connection = connections_.find(conn);
  if (connection == nullptr || connection->who->role != Role::kWorker) return;
  if (why.is(code::kOldLeaseNotExpired)) hosts_.on_lost_data(connection->who->name, time_.now_ms());
  alarms_.raise(refused_worker_key(conn), code::kWorkerIsRefused(connection->who->name, why.text()),
                "fix that cause, and the worker joins automatically");
}

void Service::serve_again(std::vector<Request> requests) {
  for (Request& request : requests) {
    const Sender sender = sender_of(*request.who);
    queue_.add(sender, {std::move(request), false});
  }
}

void Service::closed(ConnId conn) {
  const bool was_active = connections_.is_active_scheduler(conn);
  connections_.close(conn);
  daemons_.on_closed(conn);
  backups_.on_closed(conn);
  forget_foreign_worker(conn, &alarms_);
  alarms_.clear(refused_worker_key(conn));
  check_alarms_.on_closed(conn);
  // Its process has died, or its connection broke: a standby scheduler takes over. Should it come
  // back meanwhile, there are two who take turns, which costs nothing.
  if (!was_active || !serving()) return;
  scheduler_.mark_gone();
  if (!hub_.schedulers().empty()) query_gate_.expect_scheduler(time_.now_ms());
}

// Reads are answered no faster than their answers leave: a few hundred lists would fill the memory.
bool Service::nothing_to_serve() const {
  if (will_serve_soon(node_, time_) || writer_.awaits_version()) return true;
  return queue_.empty() || (outbox_ != nullptr && is_read(queue_.next().request.ask) &&
                            outbox_->full(kMaxOutboxBytes));
}

// Others wait for no more than one request of anybody's, and the rest of the node for no more than
// the budget.
void Service::serve_queue(uint64_t begin_us) {
  uint64_t now_us = begin_us;
  while (!nothing_to_serve() && now_us - begin_us <= options_.turn_budget_us) {
    auto [sender, next] = queue_.take(0);
    if (connections_.find(next.request.conn) == nullptr) continue;  // it is gone meanwhile
    if (next.answerable)
      take_after_barrier(std::move(next.request));
    else
      take_request(std::move(next.request));
    const uint64_t end_us = time_.now_us();
    queue_.charge(sender, std::max<uint64_t>(end_us - now_us, 1));
    now_us = end_us;
  }
}

void Service::take_after_barrier(Request request) {
  if (CodedText why = host_credential_refusal(request, *state_); !why.empty()) {
    // Empty or outdated data lacks the credentials of hosts that are still in use.
    if (request.ask == OpCode::kJoin && request.who->role == Role::kWorker) {
      if (CodedText foreign = check_write(request); !foreign.empty()) why = std::move(foreign);
    }
    replies_.fail(request, std::move(why));
  } else if (request.ask == OpCode::kJobPreview) {
    writer_.preview(std::move(request));
  } else if (is_for_reader(request.ask)) {
    reader_.answer(request);
  } else {
    take_request(std::move(request));
  }
}

void Service::take_request(Request request) {
  const bool is_doubted = !host_credential_refusal(request, *state_).empty();
  if (!is_doubted &&
      (request.ask == OpCode::kClusterStatus || request.ask == OpCode::kClusterConf)) {
    Answer reply = replies_.answer_to(request);
    reply.body = status_.body_for(request.ask);
    replies_.send(request, std::move(reply));
    return;
  }
  CodedText why;
  if (!may_ask(request.who->role, request.ask, &why)) {
    replies_.fail(request, std::move(why));
    return;
  }
  if (why = state::refusal_if_blocked(state_->access(), *request.who);
      !why.empty() && is_refused_at_once_if_blocked(request, serving())) {
    replies_.fail(request, std::move(why));
    return;
  }
  if (why = doubt_voucher(*request.who, options_.login_hosts, *state_); !why.empty()) {
    if (serving() && (is_write(request.ask) || request.ask == OpCode::kJobLog)) {
      replies_.fail(request, std::move(why));
      return;
    }
    Identity stranger = *request.who;  // sees what everybody sees
    if (!state::is_root_on_worker(stranger)) stranger.user = "somebody on " + stranger.name;
    stranger.uid = stranger.gid = kNobodyId;
    request.who = std::make_shared<const Identity>(std::move(stranger));
  }
  if (options_.owner_is_admin) promote_owner(options_.operator_uid, &request);
  // A hello needs no role, unless it is the ping of a subscriber, whose groups may have changed.
  if (request.ask != OpCode::kHello || connections_.is_subscriber(request)) {
    if (needs_groups_for_role(*state_, options_, request)) {
      std::string user = request.who->user;
      replies_.post(LookUpGroups{std::move(user), std::move(request)});
      return;
    }
    resolve_role(*state_, options_, &request);
    connections_.follow_subscriber(request);
  }
  // Others' hosts are none of a worker's business.
  if (auto* filter = std::get_if<JobFilter>(&request.what);
      filter != nullptr && request.who->role == Role::kWorker)
    filter->host = request.who->name;
  // Each controller searches its own files. Roles are unknown while the state is being loaded.
  if (request.ask == OpCode::kAuditRead && !is_doubted && !loading_) {
    replies_.search_audit_log(request);
    return;
  }
  if (request.stale_ok && is_read(request.ask) && !is_doubted && node_.disk_ok() && !loading_ &&
      !replica_->log().state_diverged) {
    reader_.answer(request);
    return;
  }
  if (!serving()) {
    Answer refusal = replies_.refusal_to(request);
    // Even a refused hello identifies this node and the other controllers.
    if (request.ask == OpCode::kHello) refusal.body = connections_.hello_body(request);
    replies_.send(request, std::move(refusal));
    return;
  }
  if (is_doubted)
    reads_.add(std::move(request));
  else
    serve(std::move(request));
}

void Service::serve(Request request) {
  const uint64_t now_ms = time_.now_ms();
  if (request.who->role == Role::kScheduler) connections_.touch(request.conn, now_ms);
  if (request.who->role == Role::kWorker) hosts_.on_request(request, now_ms);
  switch (request.ask) {
    case OpCode::kNop: replies_.succeed(request); return;
    case OpCode::kHeartbeat: return;
    case OpCode::kWakeup: hub_.to_schedulers(push::Wakeup{}); return;
    case OpCode::kHello: hello(std::move(request)); return;
    case OpCode::kSubscribe: connections_.subscribe(request); return;
    case OpCode::kUnsubscribe: connections_.unsubscribe(request); return;
    case OpCode::kJobLogData: daemons_.on_answer(request); return;
    case OpCode::kMemberCtrl:
      if (may_operate(request)) admin_.serve(request);
      return;
    case OpCode::kBackup:
      if (may_operate(request)) backups_.begin(request);
      return;
    case OpCode::kBackupRead:
      if (backups_.read(request)) writer_.note_backup();
      return;
    case OpCode::kEstimates: reader_.set_estimates(std::get<EstimateList>(request.what)); return;
    case OpCode::kAuditDenial:
      if (connections_.find(request.conn)->who->role == Role::kApiserver)
        replies_.audit_reported_denial(request);
      else
        replies_.fail(request, code::kOnBehalfNotAllowed(name_of(request.who->role)));
      return;
    default: break;
  }
  if ((request.ask == OpCode::kJobSubmit || request.ask == OpCode::kRunTask) &&
      !is_ordinary_step(std::get<Op>(request.what))) {
    if (!node_.shortage().empty())
      return replies_.fail(request, code::kControllerMemoryLow(node_.shortage()));
    if (const std::string user = state::owner_of(*request.who); disk_guard_.refuses(user))
      return replies_.fail(request, code::kNoDiskSpaceForUser(user));
  }
  const auto with_archived = [this](Request completed, const CodedText& refusal) {
    if (refusal.empty()) return serve_again({std::move(completed)});
    replies_.fail(completed, completed.resent ? code::kResentWriteRefused(refusal) : refusal);
  };
  if ((request.ask == OpCode::kJobCtrl || request.ask == OpCode::kJobPreview) &&
      reader_.awaits_archived_records(request, with_archived))
    return;
  if (!is_write(request.ask)) return reads_.add(std::move(request));
  CodedText why = check_write(request);
  if (why.empty()) return writer_.add(std::move(request));
  if (request.ask == OpCode::kJoin && why.is(code::kWorkerKnowsNewerState))
    hosts_.on_refused(request.who->name, now_ms);
  replies_.fail(request, std::move(why));
}

CodedText Service::check_write(const Request& request) {
  CodedText why = foreign_write_refusal(*state_, *replica_, term_joins_, request, &alarms_);
  if (const auto* const join = std::get_if<Join>(&std::get<Op>(request.what));
      join != nullptr && request.who->role == Role::kWorker) {
    stop_guard_.on_join(*request.who, /*keeps_out=*/!why.empty(), time_.now_ms());
    if (why.empty()) term_joins_.add(*join);
  }
  if (!why.empty()) return why;
  why = stop_guard_.refusal(request, time_.now_ms());
  // An earlier primary may have applied it.
  return request.resent && !why.empty() ? code::kResentWriteRefused(why) : why;
}

// A worker's hello renews the leases of its jobs, so only a confirmed primary may answer it.
void Service::hello(Request request) {
  check_alarms_.on_hello(request);
  if (request.who->role != Role::kWorker) {
    reader_.answer(request);
  } else if (connections_.find(request.conn)->joined) {
    reads_.add_renewal(std::move(request));
  } else {
    stop_guard_.on_hello(*request.who, time_.now_ms());
    reads_.add(std::move(request));
  }
}

bool Service::may_operate(const Request& request) {
  if (request.who->with_roles && state::has_right(*request.who, authz::Right::kControllers))
    return true;
  const uint32_t uid = request.who->uid;
  if (request.who->voucher == Role::kNone &&
      (uid == 0 || (uid == options_.operator_uid && uid != kNobodyId)))
    return true;
  replies_.fail(request, request.ask == OpCode::kMemberCtrl ? code::kMembershipNeedsOperator()
                                                            : code::kBackupNeedsOperator());
  return false;
}

// ---- the log ------------------------------------------------------------------------------------

namespace {
// For tests: submitting a job of a chosen name ends the controllers.
void pass_jobs(const Entry& entry) {
  for (const Command& command : entry.commands)
    if (const auto* const job = std::get_if<JobSpec>(&command.op))
      pass_armed_crash_point(absl::StrCat("apply.job.", job->name).c_str());
}

bool may_revoke(const Entry& entry) {
  return std::any_of(entry.commands.begin(), entry.commands.end(), [](const Command& command) {
    const auto* const tokens = std::get_if<TokenControl>(&command.op);
    return std::holds_alternative<CertificateControl>(command.op) ||
           (tokens != nullptr && tokens->action >= TokenAction::kRevoke);
  });
}

// Aborts if the entry cannot be read, unless it is skipped: this node's state would differ from the
// others'.
std::optional<Entry> read_entry(Index index, std::string_view bytes, bool skip) {
  try {
    Entry entry = wire::decode_entry(bytes);
    if (crash_points_armed && !skip) pass_jobs(entry);
    return entry;
  } catch (const wire::CodecError& error) {
    if (skip) return std::nullopt;
    spdlog::critical(
        "log entry {} cannot be read: {}. Nothing was changed; the log is damaged or this version "
        "has a bug.",
        index, error.what());
    std::abort();
  }
}
}  // namespace

void Service::apply(Index index, std::string_view bytes, bool skip) {
  std::optional<Entry> entry = read_entry(index, bytes, skip);
  if (!entry) return;
  if (replayed_) tell_holders();
  const uint64_t begin_us = time_.now_us();
  const std::function<void()> keep_alive = [this] { replica_->keep_alive(); };
  state::Applied applied = state_->apply(index, *entry, skip, keep_alive);
  if (applied.digest) digest_ = applied.digest;
  if (serving()) reader_.start_waits().observe(node_.role().term, *entry, applied.results, *state_);
  if (serving()) hosts_.on_applied(*entry, applied, time_.now_ms());
  if (!serving()) time_.on_new_entry(entry->time_ms, begin_us / 1000);
  connections_.follow_rights();
  has_revocations_ = has_revocations_ || may_revoke(*entry);
  const bool archives_many = applied.departed.size() > kEventsPerPiece;
  if (archives_many) keep_alive();
  record(index, *std::move(entry), bytes.size(), &applied, begin_us);
  if (archives_many) keep_alive();
  for (size_t at = 0; at < applied.events.size(); at += kEventsPerPiece) {
    if (at != 0) keep_alive();
    const auto piece = absl::MakeConstSpan(applied.events).subspan(at, kEventsPerPiece);
    hosts_.on_events(piece, time_.now_ms());
    reader_.on_events(piece);
  }
  hub_.add(index, std::move(applied.events), keep_alive);
}

void Service::replay(Index index, std::string_view bytes) {
  // The entry is new, and the mark of applied entries is left over from another log.
  if (serving()) return apply(index, bytes);
  Entry entry = *read_entry(index, bytes, /*skip=*/false);
  const uint64_t begin_us = time_.now_us();
  state::Applied applied = state_->replay(index, entry);
  record(index, std::move(entry), bytes.size(), &applied, begin_us);
  hub_.restored(index);
  replayed_ = true;
}

void Service::record(Index index, Entry entry, size_t bytes, state::Applied* applied,
                     uint64_t begin_us) {
  // A leader that does not serve yet applies entries of earlier primaries, perhaps after a restart.
  if (!serving()) time_.follow_entry(entry.time_ms, entry.clock_offset_ms, begin_us / 1000);
  auto results = std::make_shared<const std::vector<Result>>(std::move(applied->results));
  writer_.set_applied({index, results, time_.now_us() - begin_us});
  if (auditor_ != nullptr)
    auditor_->applied({index, std::move(entry), std::move(results), std::move(applied->repeated),
                       bytes, std::move(applied->changes)});
  if (archive_ != nullptr && !applied->departed.empty())
    archive_->add(index, std::move(applied->departed));
  if (applied->limits_changed) tell_limits();
  for (const std::string& line : applied->migration) spdlog::info("{}", line);
}

void Service::restored() {
  if (auditor_ != nullptr) auditor_->restored(state_->applied(), state_->now_ms());
  if (state_->now_ms() != 0) time_.follow(state_->now_ms(), time_.now_ms());
  tell_limits();
  writer_.set_applied({});
  refuse_queued();
  connections_.reset_joins();
  has_revocations_ = true;
  hub_.restored(state_->applied());
  tell_holders();
}

void Service::tell_holders() {
  replayed_ = false;
  JobFilter holding;
  holding.states = kPlacedStates;
  do {
    const state::State::JobPage page = state_->jobs(holding, 10000);
    for (const Job* job : page.jobs) hub_.holding(*job);
    holding.after_id = page.next_after_id;
  } while (holding.after_id != 0);
}

// Connections and requests are counted on the I/O thread, which has a copy.
void Service::tell_limits() {
  replies_.post(
      LimitUsers{[table = state_->limits()](const std::string& user) { return table.of(user); }});
}

// ---- role ---------------------------------------------------------------------------------------

void Service::role_changed(const RoleInfo& role) {
  const bool was_serving = serving();
  const uint64_t now_ms = time_.now_ms();
  node_.set_role(role, now_ms);
  if (!was_serving && serving()) {
    time_.steady().lead(state_->now_ms(), state_->ledger().head().clock_offset_ms);
    time_.compare_clocks();
    writer_.update_common_version();
    spdlog::info("this node is the primary in term {}; the log is applied up to entry {}",
                 role.term, state_->applied());
    hosts_.restart(now_ms);
    term_joins_.restart(state_->applied());
    writer_.restart_ticks(now_ms);
    scheduler_.mark_present(now_ms);
    query_gate_.expect_workers(now_ms);
    if (state_->scheduler().epoch != 0) query_gate_.expect_scheduler(now_ms);
    reach_.on_became_primary(now_ms);
    connections_.plan_announcements(now_ms, reconnect_spread_ms(options_, state_->hosts().size()));
  }
  if (was_serving && !serving()) {
    spdlog::warn("this controller is no longer the primary");
    time_.steady().step_down();
    reader_.clear_estimates();
    reach_.on_stepped_down();
    refuse_queued();
    daemons_.refuse_all();
    connections_.reset_joins();
  }
}

void Service::failed(std::string why) {
  node_.set_failed(std::move(why));
  // serving() is false already because of the disk; end what the role had begun.
  refuse_queued();
  RoleInfo role = node_.role();
  role.role = NodeRole::kUnavailable;
  role.ready = false;
  role_changed(role);
}

void Service::refuse_queued() {
  writer_.refuse_queued();
  reads_.refuse_queued();
  serve_again(query_gate_.take_all());
  hub_.end_all();
}

// ---- turns and time -----------------------------------------------------------------------------

bool Service::turn() {
  const uint64_t begin_us = time_.now_us();
  serve_again(query_gate_.take_due(begin_us / 1000));
  serve_queue(begin_us);
  writer_.propose(begin_us / 1000);
  reads_.start_barrier(begin_us, reconnect_spread_ms(options_, state_->hosts().size()));
  connections_.announce_primary(begin_us / 1000);
  push::Hub::Out out = hub_.flush();
  for (push::Delivery& delivery : out.deliveries) replies_.post(std::move(delivery));
  for (ConnId conn : out.finished) replies_.post(CloseConn{conn, true, ""});
  for (ConnId conn : out.too_slow)
    replies_.post(CloseConn{
        conn, false, "the client is reading events too slowly; it must reconnect and resync"});
  flush_replies();
  return out.more || !nothing_to_serve();
}

void Service::tick() {
  const uint64_t now_ms = time_.now_ms();
  daemons_.expire(now_ms);
  admin_.expire(now_ms);
  stop_guard_.tick(now_ms);
  check_alarms_.on_own_check(options_.node_id, first_failed_check());
  replica_->report_alarms(alarms_.list());
  connections_.announce_members();
  if (std::exchange(has_revocations_, false)) connections_.close_revoked();
  time_.compare_clocks();
  writer_.update_common_version();
  if (writer_.awaits_version()) return;
  if (hosts_.scan_due(now_ms)) {
    reach_.check(now_ms);
    const int64_t time_ms = time_of_state(time_, *state_);
    for (Op& op : hosts_.scan(now_ms, time_ms, writer_.queue().stalled_ms()))
      writer_.add_own(std::move(op));
  }
  if (!serving()) return;
  scheduler_.check(now_ms);
  writer_.add_ticks(now_ms);
}

Telemetry Service::telemetry() const {
  Telemetry out;
  out.taken_us = time_.now_us();
  out.cluster = status_.cluster_status();
  out.trouble = status_.trouble();
  for (const NodeStatus& node : out.cluster.nodes)
    if (node.id == node_.role().leader) out.primary = address_text(node.host, node.port);
  out.jobs = state_->stats().states;
  out.hosts = hosts_.counts();
  out.gpus = hosts_.gpu_counts();
  out.requests = replies_.counts();
  out.elections = node_.elections().count;
  out.proposal_commands = writer_.queue().commands_an_entry();
  out.writes_under_way = writer_.queue().under_way();
  out.writes_under_way_bytes = writer_.queue().under_way_bytes();
  out.reads_waiting = reads_.size() + queue_.size();
  out.disk = replica_->disk();
  out.log = replica_->log();
  return out;
}

}  // namespace xce::service
