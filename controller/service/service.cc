#include "controller/service/service.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "absl/strings/str_cat.h"
#include "controller/service/rights.h"
#include "controller/service/work.h"
#include "libxce/base/crash_point.h"
#include "libxce/wire/codec.h"
#include "spdlog/spdlog.h"
#include "xce/errnox.h"

namespace xce::service {
namespace {

constexpr size_t kMaxWaitingBytes = 32 * 1024 * 1024;  // of one person's requests
constexpr int64_t kMaxOutboxBytes = 8 * 1024 * 1024;   // of answers that wait to be encoded
constexpr uint64_t kJustNowMs = 1000;
constexpr uint64_t kBarriersASpread = 250;  // for hellos: one in 20 ms with 10,000 hosts

}  // namespace

Service::Service(ServiceOptions options, Clock clock, state::State* state, Replica* replica,
                 Outlet outlet, history::Archive* archive)
    : options_(std::move(options)),
      clock_(std::move(clock)),
      state_(state),
      replica_(replica),
      outlet_(std::move(outlet)),
      archive_(archive),
      hub_(options_.hub),
      writes_(
          replica,
          [this](const Waiter& waiter, const Writes::Fate& fate) { written(waiter, fate); },
          &last_),
      liveness_(options_.host_grace_ms),
      questions_(options_.first_query_id),
      cluster_clock_(clock_.wall_ms(), clock_.monotonic_us() / 1000),
      archive_turns_(archive),
      started_us_(clock_.monotonic_us()),
      leaderless_since_ms_(started_us_ / 1000) {
  hub_.restored(state_->applied());
  tell_limits();
}

// ---- what comes in ------------------------------------------------------------------------------

void Service::take(std::vector<Inbound> batch) {
  for (Inbound& each : batch) {
    if (auto* request = std::get_if<Request>(&each)) {
      if (request->ask == OpCode::kHello) {
        const ClientId session = session_of(*request);
        const auto [at, first] = conns_.try_emplace(request->conn);
        Conn& conn = at->second;
        if (first) conn.hello_seq = request->seq;
        if (request->who->role == Role::kWorker)
          reach_.came(state_->hosts(), request->who->name, clock_.monotonic_us() / 1000);
        conn.who = request->who;
        conn.flow = request->flow;
        conn.client = request->client;
        conn.session = session;
      }
      const Sender sender = sender_of(*request->who);
      if (sender.person && queue_.bytes(sender) > kMaxWaitingBytes) {
        answer_status(*request, E_XCE_BUSY,
                      "more of this user's requests wait than can be kept; wait for some answers, "
                      "then try again");
        continue;
      }
      const size_t bytes = request->bytes;
      queue_.add(sender, {std::move(*request), false}, bytes);
    }
    if (const auto* gone = std::get_if<Closed>(&each)) closed(gone->conn);
    if (auto* peer = std::get_if<PeerConnection>(&each))
      replica_->adopt_peer(peer->fd, std::move(peer->already_read), std::move(peer->tls));
  }
}

void Service::closed(ConnId conn) {
  const auto it = conns_.find(conn);
  const bool was_active = it != conns_.end() && is_active_scheduler(it->second);
  hub_.remove(conn);
  for (const Question& question : questions_.take_of(conn))
    give_up(question, absl::StrCat(question.daemon, " has gone before it answered; try again"));
  if (it != conns_.end()) count_watches(&it->second, "", 0);
  conns_.erase(conn);
  backups_.erase(conn);
  // Its process has died, or its connection broke: a standby scheduler takes over. Should it come
  // back meanwhile, there are two who take turns, which costs nothing.
  if (was_active && serving()) scheduler_away();
}

// Reads are answered no faster than their answers leave: a few hundred lists would fill the memory.
bool Service::nothing_to_serve() const {
  return queue_.empty() || (outbox_ != nullptr && is_read(queue_.next().request.ask) &&
                            outbox_->full(kMaxOutboxBytes));
}

// Others wait for no more than one request of anybody's, and the rest of the node for no more than
// the budget.
void Service::serve_queue(uint64_t begin_us) {
  uint64_t now_us = begin_us;
  while (!nothing_to_serve() && now_us - begin_us <= options_.turn_budget_us) {
    auto [sender, next] = queue_.take(0);
    if (conns_.count(next.request.conn) == 0) continue;  // it is gone meanwhile
    if (next.answerable)
      answer_now(next.request);
    else
      take_request(std::move(next.request));
    const uint64_t end_us = clock_.monotonic_us();
    queue_.charge(sender, std::max<uint64_t>(end_us - now_us, 1));
    now_us = end_us;
  }
}

void Service::take_request(Request request) {
  if (request.ask == OpCode::kClusterStatus || request.ask == OpCode::kClusterConf) {
    cluster(request);
    return;
  }
  std::string why;
  if (!may_ask(request.who->role, request.ask, &why)) {
    answer_status(request, E_XCE_PERM, std::move(why));
    return;
  }
  if (why = doubt_voucher(*request.who, options_.login_hosts, *state_); !why.empty()) {
    if (serving() && (is_write(request.ask) || request.ask == OpCode::kJobLog)) {
      answer_status(request, E_XCE_PERM, std::move(why));
      return;
    }
    Identity stranger = *request.who;  // sees what everybody sees
    stranger.user = "somebody on " + stranger.name;
    stranger.uid = stranger.gid = kNobodyId;
    request.who = std::make_shared<const Identity>(std::move(stranger));
  }
  // Others' hosts are none of a worker's business.
  if (auto* filter = std::get_if<JobFilter>(&request.what);
      filter != nullptr && request.who->role == Role::kWorker)
    filter->host = request.who->name;
  if (request.stale_ok && is_read(request.ask) && disk_ == "ok" && !loading_) {
    answer_now(request);
    return;
  }
  if (!serving()) {
    refuse(request);
    return;
  }
  serve(std::move(request));
}

void Service::serve(Request request) {
  const uint64_t now_ms = clock_.monotonic_us() / 1000;
  if (request.who->role == Role::kScheduler) conns_[request.conn].heard_ms = now_ms;
  // A nop is libxce's own ping: it tells that the process's network thread lives, not the worker.
  if (request.who->role == Role::kWorker && request.ask != OpCode::kNop) {
    conns_[request.conn].heard_ms = now_ms;
    // Only who has joined speaks for the host: a namesake that is refused must not keep it up.
    if (conns_[request.conn].joined && hub_.subscribed(request.conn))
      liveness_.heard(request.who->name, now_ms);
  }
  switch (request.ask) {
    case OpCode::kNop: answer(answer_to(request)); return;
    case OpCode::kHeartbeat: return;
    case OpCode::kWakeup: hub_.to_schedulers(push::Wakeup{}); return;
    case OpCode::kHello: hello(request); return;
    case OpCode::kSubscribe: subscribe(request); return;
    case OpCode::kUnsubscribe:
      hub_.remove(request.conn);
      count_watches(&conns_[request.conn], "", 0);
      answer(answer_to(request));
      return;
    case OpCode::kJobLogData: daemon_answered(request); return;
    case OpCode::kMemberCtrl:
      if (!may_operate(request)) return;
      if (std::get<MemberControl>(request.what).action == MemberControl::kTransfer)
        transfer(request);
      else
        change_members(request);
      return;
    case OpCode::kBackup:
      if (may_operate(request)) begin_backup(request);
      return;
    case OpCode::kBackupRead: read_backup(request); return;
    case OpCode::kEstimates:
      if (const auto& list = std::get<EstimateList>(request.what);
          list.epoch == state_->scheduler().epoch)
        estimates_.take(list);
      return;
    default: break;
  }
  if (!shortage_.empty() &&
      (request.ask == OpCode::kJobSubmit || request.ask == OpCode::kRunTask)) {
    answer_status(request, E_XCE_BUSY,
                  absl::StrCat("no more jobs are taken for now: ", shortage_,
                               ". Try again when some have ended; an operator can give it more"));
    return;
  }
  if (is_write(request.ask))
    write(std::move(request));
  else
    read(std::move(request));
}

namespace {
// For tests: submitting a job of a chosen name ends the controllers.
void pass_jobs(const Entry& entry) {
  for (const Command& command : entry.commands)
    if (const auto* const job = std::get_if<JobSpec>(&command.op))
      pass_armed_crash_point(absl::StrCat("apply.job.", job->name).c_str());
}
}  // namespace

void Service::apply(Index index, std::string_view bytes, bool skip) {
  Entry entry;
  try {
    entry = wire::decode_entry(bytes);
  } catch (const wire::CodecError& error) {
    if (skip) return;
    spdlog::critical(
        "log entry {} cannot be read: {}. Nothing was changed; the log or this version is at "
        "fault.",
        index, error.what());
    std::abort();  // going on would make this node's state differ from the others'
  }
  if (crash_points_armed && !skip) pass_jobs(entry);
  const uint64_t begin_us = clock_.monotonic_us();
  state::Applied applied = state_->apply(index, entry, skip);
  if (role_.role != NodeRole::kLeader) cluster_clock_.follow(entry.time_ms, begin_us / 1000);
  last_.index = index;
  last_.results = std::make_shared<const std::vector<Result>>(std::move(applied.results));
  last_.took_us = clock_.monotonic_us() - begin_us;
  if (auditor_ != nullptr)
    auditor_->applied(
        {index, std::move(entry), last_.results, std::move(applied.repeated), bytes.size()});
  if (archive_ != nullptr && !applied.departed.empty())
    archive_->add(index, std::move(applied.departed));
  if (applied.limits_changed) tell_limits();
  if (serving()) give_up_hosts(applied.events);
  estimates_.forget(applied.events);
  hub_.add(index, std::move(applied.events));
}

void Service::restored() {
  if (auditor_ != nullptr) auditor_->restored(state_->applied(), state_->now_ms());
  if (state_->now_ms() != 0) cluster_clock_.follow(state_->now_ms(), clock_.monotonic_us() / 1000);
  tell_limits();
  last_ = {};
  writes_.refuse_added();
  barrier_done(std::exchange(barrier_reads_, {}), false);
  for (auto& [id, conn] : conns_) conn.joined = false;
  hub_.end_all();
  hub_.restored(state_->applied());
  JobFilter holding;
  for (int s = 0; s < kJobStates; ++s)
    if (has_hosts(static_cast<JobState>(s))) holding.states |= 1u << s;
  do {
    const state::State::JobPage page = state_->jobs(holding, 10000);
    for (const Job* job : page.jobs) hub_.holding(*job);
    holding.after_id = page.next_after_id;
  } while (holding.after_id != 0);
}

// The worker of a host that was given up must join again: its connection may well be alive.
void Service::give_up_hosts(const std::vector<Event>& events) {
  for (const Event& event : events) {
    const auto* host = std::get_if<Host>(&event);
    const auto* removed = std::get_if<HostRemoved>(&event);
    const bool gone =
        removed != nullptr || (host != nullptr && host->state >= HostState::kUnreachable);
    if (!gone) continue;
    const std::string& name = removed != nullptr ? removed->name : host->attrs.name;
    const ConnId conn = hub_.worker_of(name);
    spdlog::warn("host {} is given up{}", name, conn != 0 ? "; its worker must join again" : "");
    if (conn != 0) hub_.end(conn);
  }
}

// ---- role ---------------------------------------------------------------------------------------

// How long nothing was heard of a node that led until now: its absence began then, not when it was
// noticed.
uint64_t Service::silence_of(uint64_t leader) const {
  if (leader == options_.node_id) return 0;
  for (const NodeStatus& node : replica_->nodes())
    if (node.id == leader && node.last_contact_ms > 0)
      return static_cast<uint64_t>(node.last_contact_ms);
  return 0;
}

void Service::role_changed(const RoleInfo& role) {
  const bool was_serving = serving();
  const RoleInfo before = role_;
  role_ = role;
  const uint64_t now_ms = clock_.monotonic_us() / 1000;
  if (role.leader == 0 && before.leader != 0)
    leaderless_since_ms_ = now_ms - silence_of(before.leader);
  if (role.leader != 0 && (before.leader != role.leader || before.term != role.term)) {
    ++elections_;
    last_election_ms_ = time_ms();
    last_election_took_ms_ =
        leaderless_since_ms_ == 0 ? 0 : static_cast<int64_t>(now_ms - leaderless_since_ms_);
    leaderless_since_ms_ = 0;
    spdlog::info("term {}: node {} leads", role.term, role.leader);
  }
  if (!was_serving && serving()) {
    compare_clocks();
    liveness_.restart(now_ms);
    last_tick_ms_ = scheduler_seen_ms_ = now_ms;
    scheduler_gone_ = false;
    stays_until_ms_ = now_ms + kStaysMs;
    if (cut_off_.at_ms != 0 && now_ms - cut_off_.at_ms < kJustNowMs)
      why_leading_ =
          absl::StrCat("node ", cut_off_.primary, " handed the primary role over: ", cut_off_.hosts,
                       " hosts reached this node and not that one; "
                       "look at the network between them");
    spdlog::info("this node is the primary, in term {}, applied up to {}", role.term,
                 state_->applied());
    if (!why_leading_.empty()) spdlog::warn("{}", why_leading_);
  }
  if (was_serving && !serving()) {
    estimates_.clear();
    why_leading_.clear();
    spdlog::warn("this node is no longer the primary");
    writes_.refuse_added();
    barrier_done(std::exchange(barrier_reads_, {}), false);
    for (const Question& question : questions_.take_all()) refuse(question.request);
    for (auto& [id, conn] : conns_) conn.joined = false;
    hub_.end_all();
  }
}

void Service::set_shortage(std::string why) {
  if (why.empty() != shortage_.empty()) {
    if (why.empty())
      spdlog::info("there is memory again: jobs are taken");
    else
      spdlog::error("{}. It takes no more jobs until some have ended. Give it more", why);
  }
  shortage_ = std::move(why);
}

void Service::failed(std::string why) {
  spdlog::critical("{}. This node serves nothing until it is repaired; the others go on.", why);
  RoleInfo role = role_;
  disk_ = std::move(why);
  role.role = NodeRole::kUnavailable;
  role.ready = false;
  // serving() is false already because of disk_; end what the role had begun.
  writes_.refuse_added();
  barrier_done(std::exchange(barrier_reads_, {}), false);
  hub_.end_all();
  role_changed(role);
}

// ---- turns and time -----------------------------------------------------------------------------

bool Service::turn() {
  const uint64_t begin_us = clock_.monotonic_us();
  serve_queue(begin_us);
  writes_.propose(begin_us / 1000, time_ms(), common_version_);
  // A barrier costs a message to each standby, so a large cluster's hellos share one.
  if (begin_us - renewed_us_ >= uint64_t{spread_ms()} * 1000 / kBarriersASpread) {
    renewed_us_ = begin_us;
    for (Request& request : renewals_) read(std::move(request));
    renewals_.clear();
  }
  if (!barrier_reads_.empty()) {
    auto reads = std::make_shared<std::vector<Request>>(std::move(barrier_reads_));
    barrier_reads_.clear();
    waiting_reads_ += reads->size();
    replica_->barrier([this, reads](bool leader) {
      waiting_reads_ -= reads->size();
      barrier_done(std::move(*reads), leader);
    });
  }
  push::Hub::Out out = hub_.flush();
  for (push::Delivery& delivery : out.deliveries) outgoing_.emplace_back(std::move(delivery));
  for (ConnId conn : out.finished) outgoing_.emplace_back(CloseConn{conn, true, ""});
  for (ConnId conn : out.too_slow)
    outgoing_.emplace_back(CloseConn{
        conn, false, "it reads events more slowly than they come; it must take the state anew"});
  if (!outgoing_.empty()) outlet_(std::exchange(outgoing_, {}));
  return !nothing_to_serve();
}

void Service::tick() {
  const uint64_t now_ms = clock_.monotonic_us() / 1000;
  for (const Question& question : questions_.take_late(now_ms))
    give_up(question,
            absl::StrCat(question.daemon, " did not answer within ", options_.answer_ms, " ms"));
  answer_late_changes(now_ms);
  tell_members();
  compare_clocks();
  find_common_version();
  watch_hosts(now_ms);
  if (!serving()) return;
  if (common_version_ > state_->version()) propose_own(Tick{});  // an entry, if nobody else has one
  watch_scheduler(now_ms);
  if (now_ms - last_tick_ms_ >= options_.tick_ms) {
    last_tick_ms_ = now_ms;
    if (state_->stats().sessions > 0) propose_own(Tick{});
  }
}

// This looks at every host, so the more there are, the more seldom.
void Service::watch_hosts(uint64_t now_ms) {
  if (now_ms - hosts_watched_ms_ <
      std::min<uint64_t>({spread_ms() / 4, options_.host_grace_ms / 4, kJustNowMs / 2}))
    return;
  hosts_watched_ms_ = now_ms;
  host_counts_ = {};
  for (const auto& [name, host] : state_->hosts()) ++host_counts_[static_cast<size_t>(host.state)];
  reach_.set_spread(spread_ms());
  watch_reach(now_ms);
  if (!serving()) return;
  liveness_.set_spread(spread_ms());
  for (std::string& host : liveness_.lost(state_->hosts(), now_ms)) {
    spdlog::warn("host {} has not been heard of for {} ms", host, options_.host_grace_ms);
    propose_own(HostLost{std::move(host)});
  }
  for (std::string& host : liveness_.gone(state_->hosts(), now_ms)) {
    spdlog::warn(
        "host {} was silent for longer than its lease: its jobs with requeue start "
        "elsewhere",
        host);
    propose_own(HostControl{HostAction::kGiveUp, std::move(host), ""});
  }
}

// The state knows who scheduled last, not whether it lives. Schedulers that stand by hear of its
// absence and take over by joining.
void Service::watch_scheduler(uint64_t now_ms) {
  const state::State::Scheduler& active = state_->scheduler();
  if (active.epoch == 0) return;
  for (const ConnId id : hub_.schedulers()) {
    const Conn& conn = conns_.at(id);
    if (conn.session != active.client || now_ms - conn.heard_ms > options_.scheduler_silence_ms)
      continue;
    scheduler_seen_ms_ = conn.heard_ms;
    scheduler_gone_ = false;
    return;
  }
  if (scheduler_gone_ || now_ms - scheduler_seen_ms_ < options_.scheduler_grace_ms) return;
  scheduler_away();
}

void Service::scheduler_away() {
  if (std::exchange(scheduler_gone_, true)) return;
  const state::State::Scheduler& active = state_->scheduler();
  spdlog::warn("scheduler {} is gone: jobs wait until it comes back or another one takes over",
               active.name);
  hub_.to_schedulers(std::make_shared<const Event>(SchedulerChanged{active.epoch, ""}));
}

// Connections and requests are counted on the I/O thread, which has a copy.
void Service::tell_limits() {
  outgoing_.emplace_back(
      LimitUsers{[table = state_->limits()](const std::string& user) { return table.of(user); }});
}

void Service::propose_own(Op op) {
  Command command;
  command.who.role = Role::kController;
  command.who.name = absl::StrCat("controller ", options_.node_id);
  command.op = std::move(op);
  const uint64_t us = work_us(*state_, command.op, 0);
  writes_.add(std::move(command), Waiter{}, us);
}

}  // namespace xce::service
