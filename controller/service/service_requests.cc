// Service: the requests, one by one.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "controller/service/reads.h"
#include "controller/service/rights.h"
#include "controller/service/service.h"
#include "controller/service/work.h"
#include "controller/state/queues.h"
#include "libxce/base/host_port.h"
#include "libxce/base/version.h"
#include "libxce/model/size.h"
#include "libxce/net/digest.h"
#include "libxce/wire/since.h"
#include "spdlog/spdlog.h"
#include "xce/errnox.h"

namespace xce::service {
namespace {

constexpr size_t kMaxWriteBytes = 3 * 1024 * 1024 + 256 * 1024;  // of one command in the log

// A client id, or an operation id that its caller chose, is that caller's own: nobody else can read
// the answers, use the id up or have its writes taken for repetitions.
ClientId session_key(const ClientId& id, const Identity& who) {
  const auto key =
      net::digest128(absl::StrCat("session ", id.hi, " ", id.lo, " ", name_of(who.role), " ",
                                  who.uid, " ", state::owner_of(who)));
  return {key[0], key[1]};
}

}  // namespace

// The hello of a connection has made the key for most of its writes.
ClientId Service::session_of(const Request& request) const {
  const auto conn = conns_.find(request.conn);
  if (conn != conns_.end() && conn->second.who == request.who &&
      conn->second.client == request.client)
    return conn->second.session;
  return session_key(request.client, *request.who);
}

// Thousands of workers that come back at once would keep a new primary from everybody else, and time
// out in its queue. All of them must be back well within their lease.
uint32_t Service::spread_ms() const {
  constexpr size_t kAtOnce = 100;
  const size_t ms =
      (std::max(state_->hosts().size(), kAtOnce) - kAtOnce) * options_.rejoin_us / 1000;
  return static_cast<uint32_t>(
      options_.lease_ms == 0 ? ms : std::min<size_t>(ms, options_.lease_ms / 3));
}

Answer Service::answer_to(const Request& request) const {
  Answer answer;
  answer.conn = request.conn;
  answer.seq = request.seq;
  answer.term = role_.term;
  answer.index = state_->applied();
  answer.cluster_id = replica_->cluster_id();
  if (request.who->role == Role::kWorker) answer.spread_ms = spread_ms();
  answer.ask = request.ask;
  answer.counted = !is_one_way(request.ask);
  return answer;
}

void Service::note(const Request& request, const std::string& why) {
  if (auditor_ == nullptr) return;
  std::string what = name_of(request.ask);
  if (const auto* member = std::get_if<MemberControl>(&request.what)) {
    static constexpr const char* kWords[] = {"add", "remove", "replace", "hand over to"};
    what = absl::StrCat(kWords[member->action], " controller ", member->node_id);
  }
  auditor_->noted(state_->applied(), time_ms(), *request.who, what, why);
}

void Service::answer_status(const Request& request, int32_t status, std::string message) {
  if (status == E_XCE_PERM) note(request, message);
  Answer failed = answer_to(request);
  failed.status = status;
  failed.message = std::move(message);
  failed.outcome = kNotApplied;
  answer(std::move(failed));
}

void Service::fill_refusal(Answer* answer) const {
  const uint64_t self = options_.node_id;
  answer->term = role_.term;
  answer->index = state_->applied();
  answer->cluster_id = replica_->cluster_id();
  answer->outcome = kNotApplied;
  answer->status = E_XCE_NOT_READY;
  if (disk_ != "ok") {
    answer->message = absl::StrCat("node ", self, " does not serve: ", disk_);
    return;
  }
  switch (role_.role) {
    case NodeRole::kLeader:
      answer->message =
          absl::StrCat("node ", self, " was just elected and is catching up; try again");
      return;
    case NodeRole::kCandidate:
      answer->message = absl::StrCat("node ", self, " is electing a primary; try again");
      return;
    case NodeRole::kUnavailable:
      answer->message = absl::StrCat("node ", self, " is starting; try again");
      return;
    case NodeRole::kFollower: break;
  }
  const consensus::Member* const primary = replica_->members().find(role_.leader);
  if (primary != nullptr && role_.leader != self) {
    answer->redirect_host = primary->host;
    answer->redirect_port = primary->port;
    answer->status = E_XCE_REDIRECT;
    answer->message =
        absl::StrCat("node ", self, " is a standby; the primary is node ", role_.leader, " at ",
                     address_text(answer->redirect_host, answer->redirect_port));
    return;
  }
  answer->status = E_XCE_NOMASTER;
  answer->message = absl::StrCat("node ", self, " is a standby and knows of no primary; try again");
}

void Service::refuse(const Request& request) {
  Answer refusal = answer_to(request);
  fill_refusal(&refusal);
  if (request.ask == OpCode::kHello)
    refusal.body = hello_body(request);  // who this is, all the same
  answer(std::move(refusal));
}

// ---- hello, subscriptions -----------------------------------------------------------------------

HelloReply Service::hello_body(const Request& request) const {
  HelloReply body;
  body.node_id = options_.node_id;
  body.applied = state_->applied();
  body.server_ms = time_ms();
  body.version = kRelease;
  body.scheduler_epoch = state_->scheduler().epoch;
  body.members = members();
  const auto conn = conns_.find(request.conn);
  body.joined = conn != conns_.end() && conn->second.joined && hub_.subscribed(request.conn) &&
                (conn->second.left_out == 0 || conn->second.left_out > state_->version());
  if (request.who->role == Role::kWorker) {
    body.outbox_applied = state_->outbox_applied(request.who->name);
    const auto host = state_->hosts().find(request.who->name);
    body.host_known = host != state_->hosts().end();
    if (body.joined && body.host_known) body.lease_ms = host->second.lease_ms;
  }
  return body;
}

// A worker's hello renews the leases of its jobs, so it must be answered by who is still the
// primary: after a barrier.
void Service::hello(const Request& request) {
  if (request.who->role != Role::kWorker)
    answer_now(request);
  else if (conns_[request.conn].joined)
    renewals_.push_back(request);
  else
    read(request);
}

void Service::count_watches(Conn* conn, const std::string& user, size_t jobs) {
  if (conn->watches != 0) {
    const auto before = watches_.find(conn->watcher);
    before->second -= conn->watches;
    if (before->second == 0) watches_.erase(before);
  }
  conn->watcher = user;
  conn->watches = jobs;
  if (jobs != 0) watches_[user] += jobs;
}

void Service::subscribe(const Request& request) {
  const auto conn = conns_.find(request.conn);
  if (conn == conns_.end()) return;
  const auto& what = std::get<Subscription>(request.what);
  const Identity& who = *request.who;
  count_watches(&conn->second, "", 0);
  const uint64_t most = state::is_limited(who) ? state_->limits().of(who.user).watches : 0;
  const auto others = watches_.find(who.user);
  const uint64_t watched = others == watches_.end() ? 0 : others->second;
  if (most != 0 && !what.jobs.empty() && watched + what.jobs.size() > most) {
    hub_.remove(request.conn);
    answer_status(request, E_XCE_BUSY,
                  absl::StrCat("user ", who.user, " watches ", watched, " jobs already and wants ",
                               what.jobs.size(), " more, but the limit is ", most,
                               ": an administrator can raise it ('xce limits')"));
    return;
  }
  count_watches(&conn->second, who.user, what.jobs.size());
  if (what.jobs.empty()) {
    hub_.subscribe(request.conn, who.role, who.name, conn->second.flow, what.from);
  } else if (who.role == Role::kUser || who.role == Role::kApiserver) {
    hub_.watch(request.conn, who.role, conn->second.flow, what.jobs);
  } else {
    answer_status(request, E_XCE_INVALID, "workers and schedulers hear of more than single jobs");
    return;
  }
  answer(answer_to(request));
}

void Service::add_connections(std::vector<LimitUse>* uses) const {
  std::map<std::string, uint64_t> connections;
  for (const auto& [id, conn] : conns_) ++connections[state::owner_of(*conn.who)];
  uint64_t watched = 0;
  for (const auto& [user, jobs] : watches_) watched += jobs;
  for (LimitUse& use : *uses) {
    const bool all = use.user == state::kAllUsers;
    const auto own = watches_.find(use.user);
    use.used.connections = all ? conns_.size() : connections[use.user];
    use.used.watches = all ? watched : own == watches_.end() ? 0 : own->second;
  }
}

void Service::joined(ConnId id) {
  const auto conn = conns_.find(id);
  if (conn == conns_.end()) return;  // it is gone meanwhile
  conn->second.joined = true;
  if (conn->second.who->role == Role::kWorker)
    liveness_.heard(conn->second.who->name, clock_.monotonic_us() / 1000);
  if (conn->second.who->role == Role::kScheduler) {
    scheduler_gone_ = false;
    scheduler_seen_ms_ = clock_.monotonic_us() / 1000;
  }
  hub_.join(id, conn->second.who->role, conn->second.who->name, conn->second.flow);
  spdlog::info("{} {} joined", name_of(conn->second.who->role), conn->second.who->name);
}

// One host has one worker. A process is known by its client id, so a worker's own reconnect is no
// rival.
ConnId Service::rival_of(const Request& request) const {
  const ConnId holder = hub_.worker_of(request.who->name);
  const auto other = conns_.find(holder);
  if (holder == 0 || holder == request.conn || other == conns_.end()) return 0;
  if (other->second.session == session_of(request)) return 0;
  const uint64_t silent_ms = clock_.monotonic_us() / 1000 - other->second.heard_ms;
  return silent_ms < options_.host_grace_ms ? holder : 0;
}

// ---- writes -------------------------------------------------------------------------------------

// The user whose groups decide on the access to the queue of a job; "": they do not matter, or are
// known.
std::string Service::user_of_unknown_groups(const Request& request) const {
  const Op& op = std::get<Op>(request.what);
  const auto* control = std::get_if<JobControl>(&op);
  const auto* spec = control != nullptr ? &control->modify : std::get_if<JobSpec>(&op);
  if (request.groups_known || spec == nullptr || (control != nullptr && spec->queue.empty()))
    return "";
  const Identity& who = *request.who;
  const std::string& user =
      control != nullptr || who.role == Role::kUser || spec->user.empty() ? who.user : spec->user;
  for (const auto& [name, queue] : state_->queues())
    if (spec->queue.empty() ? queue.is_default : name == spec->queue)
      return queue.allowed_groups.empty() || state::is_one_of(queue.allowed_users, user) ? ""
                                                                                         : user;
  return "";
}

// What can be refused before anything is proposed is refused here.
bool Service::may_write(const Request& request) {
  if (std::string why; !may_change(*request.who, std::get<Op>(request.what), &why)) {
    answer_status(request, E_XCE_PERM, std::move(why));
    return false;
  }
  if (const auto* control = std::get_if<JobControl>(&std::get<Op>(request.what));
      control != nullptr && control->ids.size() > kMaxControlIds) {
    answer_status(request, E_XCE_INVALID,
                  absl::StrCat(control->ids.size(), " jobs in one request are over the limit of ",
                               kMaxControlIds, ": name fewer at a time"));
    return false;
  }
  if (std::max(request.who->user.size(), request.who->name.size()) > state::kMaxUserNameBytes) {
    answer_status(request, E_XCE_INVALID,
                  absl::StrCat("names of users, hosts and daemons have at most ",
                               state::kMaxUserNameBytes, " bytes"));
    return false;
  }
  return true;
}

void Service::write(Request request) {
  if (!may_write(request)) return;
  if (std::string user = user_of_unknown_groups(request); !user.empty()) {
    outgoing_.emplace_back(LookUpGroups{std::move(user), std::move(request)});
    return;
  }
  Command command;
  command.client = session_of(request);
  command.op_hash = request.op_hash;
  command.op_seq = request.op_seq;
  command.lowest_unanswered = request.lowest_unanswered;
  command.session_start_index = request.session_start_index;
  command.resent = request.resent;
  command.who = *request.who;
  command.who.groups = std::move(request.groups);
  command.op = std::move(std::get<Op>(request.what));
  // Identity is the connection's; what the request claims about its sender is only taken from those
  // who speak for others.
  if (auto* join = std::get_if<Join>(&command.op)) {
    if (request.op_hash != 0) {
      answer_status(request, E_XCE_INVALID, "a join takes no operation id of its caller's");
      return;
    }
    if (join->role != request.who->role) {
      answer_status(request, E_XCE_INVALID,
                    absl::StrCat("join as ", name_of(join->role), " on a connection of role ",
                                 name_of(request.who->role)));
      return;
    }
    if (join->role == Role::kWorker) {
      join->host.name = request.who->name;
      join->lease_ms = options_.lease_ms;
      if (const std::string& name = join->host.name; std::any_of(
              name.begin(), name.end(), [](unsigned char c) { return c < ' ' || c == 0x7f; })) {
        answer_status(request, E_XCE_INVALID,
                      "a host's name has no control characters: give this worker another --name");
        return;
      }
      if (rival_of(request) != 0) {
        answer_status(request, E_XCE_BUSY,
                      absl::StrCat("another worker runs as host ", request.who->name,
                                   ": stop that one, or give this one another --name"));
        return;
      }
      // A silent one must join anew if it ever comes back.
      if (const ConnId silent = hub_.worker_of(request.who->name);
          silent != 0 && silent != request.conn)
        hub_.end(silent);
    }
  }
  if (auto* notify = std::get_if<Notify>(&command.op)) notify->host = request.who->name;
  if (auto* spec = std::get_if<JobSpec>(&command.op)) {
    if (request.who->role == Role::kUser || spec->user.empty()) {
      spec->user = request.who->user;
      spec->uid = request.who->uid;
      spec->gid = request.who->gid;
    }
  }
  ClusterVersion needed = missing_version(command.op);
  if (std::holds_alternative<Join>(command.op)) conns_[request.conn].left_out = needed;
  const Role role = request.who->role;
  if (needed != 0 && (role == Role::kWorker || role == Role::kScheduler)) {
    // Daemons tell what they can. Some is left out until all controllers know it; then they join
    // anew.
    command.op = wire::without_newer(command.op, state_->version());
    needed = missing_version(command.op);
  }
  if (needed != 0) {
    find_common_version();
    if (needed <= common_version_) {  // as in a new cluster's first moments: libxce tries again
      propose_own(Tick{});            // the version counts from the entry after this one
      return answer_status(request, E_XCE_NOMASTER, "the cluster's version is about to rise");
    }
    answer_status(request, E_XCE_INVALID,
                  absl::StrCat("this is new in release ", version_text(needed),
                               ", and not every controller is of that release yet: upgrade them "
                               "all, then try again"));
    return;
  }
  // A small message may say the same large thing many times over (Cap'n Proto pointers may share
  // their target).
  const size_t bytes = encoded_bytes(command);
  if (bytes > kMaxWriteBytes) {
    answer_status(request, E_XCE_INVALID,
                  absl::StrCat(name_of(request.ask), " of ", bytes, " bytes is over the limit of ",
                               kMaxWriteBytes, " bytes: split it"));
    return;
  }
  const uint64_t us = work_us(*state_, command.op, bytes);
  writes_.add(std::move(command),
              Waiter{request.conn, request.seq, request.ask, request.deadline_ms}, us);
}

void Service::written(const Waiter& waiter, const Writes::Fate& fate) {
  if (waiter.conn == 0) return;
  Answer reply;
  reply.conn = waiter.conn;
  reply.seq = waiter.seq;
  reply.term = role_.term;
  reply.index = state_->applied();
  reply.cluster_id = replica_->cluster_id();
  reply.outcome = kNotApplied;
  reply.ask = waiter.ask;
  reply.counted = !is_one_way(waiter.ask);
  switch (fate.kind) {
    case Writes::Fate::kResult:
      reply.index = fate.index;
      fill_result(waiter, *fate.result, &reply);
      if (is_one_way(waiter.ask)) {
        ++requests_[{waiter.ask, reply.status}];
        return;
      }
      break;
    case Writes::Fate::kTooLate:
      reply.status = E_XCE_NOT_READY;
      reply.message = "the caller's deadline passed before the write could be proposed";
      break;
    case Writes::Fate::kBusy:
      reply.status = E_XCE_BUSY;
      reply.message =
          "more of this user's writes wait than can be kept; wait for some answers, then try again";
      break;
    case Writes::Fate::kNotApplied:
      if (serving()) {
        reply.status = E_XCE_NOT_READY;
        reply.message =
            "the write was not accepted by the log (leadership is being handed over?); try again";
      } else {
        fill_refusal(&reply);
        if (disk_ == "ok") reply.status = E_XCE_STANDBY;
      }
      break;
    case Writes::Fate::kUnknown:
      reply.status = E_XCE_OUTCOME_UNKNOWN;
      reply.message =
          "this node lost the primary role after proposing the write: it may or may not be applied";
      reply.outcome = kUnknown;
      break;
  }
  answer(std::move(reply));
}

void Service::fill_result(const Waiter& waiter, const Result& result, Answer* answer) {
  answer->status = result.status;
  answer->message = result.message;
  answer->why = result.why;
  answer->outcome = result.status == 0                       ? kNone
                    : result.status == E_XCE_OUTCOME_UNKNOWN ? kUnknown
                                                             : kNotApplied;
  const bool ok = result.status == 0;
  switch (waiter.ask) {
    case OpCode::kJoin:
      if (!ok) break;
      joined(waiter.conn);
      answer->body = Joined{result.revision, result.epoch, result.active, result.outbox_applied};
      break;
    case OpCode::kJobSubmit:
    case OpCode::kRunTask:
      if (ok || result.status == E_XCE_DUP_JOB)
        answer->body = Submitted{result.job, result.count, result.existing};
      break;
    case OpCode::kJobCtrl:
    case OpCode::kSetPendReason:
      if (ok) answer->body = AffectedBody{result.count};
      break;
    case OpCode::kJobDispatch:
      if (ok) answer->body = result.item_status;
      break;
    default: break;
  }
}

// ---- reads --------------------------------------------------------------------------------------

void Service::read(Request request) { barrier_reads_.push_back(std::move(request)); }

void Service::barrier_done(std::vector<Request> reads, bool leader) {
  for (Request& request : reads) {
    if (leader && serving()) {
      const Sender sender = sender_of(*request.who);
      queue_.add(sender, {std::move(request), true});
      continue;
    }
    Answer lost = answer_to(request);
    fill_refusal(&lost);
    if (disk_ == "ok" && lost.status != E_XCE_NOT_READY) lost.status = E_XCE_STANDBY;
    answer(std::move(lost));
  }
}

void Service::answer_now(const Request& request) {
  if (request.ask == OpCode::kJobLog) {
    ask_for_log(request);
    return;
  }
  if (request.ask == OpCode::kSchedAdmin) {
    ask_scheduler(request);
    return;
  }
  if (archive_ != nullptr) {
    if (std::optional<StateRows> half = rows_of_state(*state_, request)) {
      ask_archive(request, *std::move(half));
      return;
    }
  }
  Answer reply = answer_to(request);
  if (request.ask == OpCode::kHello)
    reply.body = hello_body(request);
  else
    answer_read(*state_, request, &reply);
  if (auto* uses = std::get_if<std::vector<LimitUse>>(&reply.body)) add_connections(uses);
  if (auto* page = std::get_if<JobPageBody>(&reply.body))
    for (Job& job : page->jobs)
      if (job.state == JobState::kPending) job.estimated_start_ms = estimates_.of(job.id);
  answer(std::move(reply));
}

}  // namespace xce::service
