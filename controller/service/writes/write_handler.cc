#include "controller/service/writes/write_handler.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "common/base/supported_releases.h"
#include "controller/service/access/rights.h"
#include "controller/service/array_ids.h"
#include "controller/service/release_0_1.h"
#include "controller/service/time/state_time.h"
#include "controller/service/writes/cluster_identity.h"
#include "controller/service/writes/dependency_limits.h"
#include "controller/service/writes/filter_request.h"
#include "controller/service/writes/host_list_limits.h"
#include "controller/service/writes/older_records.h"
#include "controller/service/writes/scheduler_release.h"
#include "controller/service/writes/work.h"
#include "controller/state/operations/commands/control.h"
#include "controller/state/operations/site/queues.h"
#include "model/codes/ledger.h"
#include "model/codes/requeues.h"
#include "model/codes/service.h"
#include "model/types/job_queues.h"
#include "model/types/reservation.h"
#include "model/types/size.h"
#include "model/wire/since.h"
#include "spdlog/spdlog.h"
#include "xce/errnox.h"

namespace xce::service {
namespace {

constexpr size_t kMaxWriteBytes = 3 * 1024 * 1024 + 256 * 1024;  // per command in the log

void set_owner(const Identity& who, JobSpec* spec) {
  if (who.role != Role::kUser && !spec->user.empty()) return;
  spec->user = who.user;
  spec->uid = who.uid;
  spec->gid = who.gid;
}

// Whether the control may be admitted to a queue by the caller's groups. The tasks of an array can be
// in any queue.
bool needs_groups(const state::State& state, const Identity& who, const JobControl& control) {
  const JobAction action = control.action;
  if (!state::is_limited(who) ||
      (action != JobAction::kRelease && action != JobAction::kRequeue &&
       action != JobAction::kRequeueHold && action != JobAction::kModify))
    return false;
  return std::any_of(state.queues().begin(), state.queues().end(), [&who](const auto& entry) {
    const Queue& queue = entry.second;
    return !queue.allowed_groups.empty() && !state::is_one_of(queue.allowed_users, who.user);
  });
}

// An earlier attempt of a resent request may have been accepted.
CodedText unless_resent(const Request& request, const CodedText& refusal) {
  return request.resent ? code::kResentWriteRefused(refusal) : refusal;
}

void fill_result(OpCode ask, const Result& result, uint64_t term, Answer* answer) {
  answer->status = result.status;
  answer->message = result.message;
  answer->why = result.why;
  answer->outcome = result.status == 0                       ? kNone
                    : result.status == E_XCE_OUTCOME_UNKNOWN ? kUnknown
                                                             : kNotApplied;
  const bool ok = result.status == 0;
  switch (ask) {
    case OpCode::kJoin:
      if (ok)
        answer->body =
            Joined{result.revision, result.epoch, result.active, result.outbox_applied, term};
      break;
    case OpCode::kJobSubmit:
    case OpCode::kRunTask:
      if (ok || result.status == E_XCE_DUP_JOB)
        answer->body = Submitted{result.job, result.count, result.existing};
      break;
    case OpCode::kJobCtrl:
    case OpCode::kLedgerCtrl:
    case OpCode::kTokenCtrl:
    case OpCode::kServiceCtrl:
    case OpCode::kCertificateCtrl:
    case OpCode::kSetPendReason:
      if (ok) answer->body = AffectedBody{result.count};
      break;
    case OpCode::kHostCtrl:  // only reboots have a count or a notice
      if (ok && (result.count != 0 || !result.message.empty()))
        answer->body = AffectedBody{result.count};
      break;
    case OpCode::kConfigChange:
      if (!ok) answer->body = AffectedBody{result.count};
      break;
    case OpCode::kJobDispatch:
    case OpCode::kPoolCtrl:
      if (ok) answer->body = result.item_status;
      break;
    default: break;
  }
}

}  // namespace

WriteHandler::WriteHandler(const ServiceOptions* options, const state::State* state,
                           consensus::Replica* replica, const Timekeeper* time,
                           const LocalNode* node, Replies* replies, Connections* connections,
                           HostMonitor* hosts, OnJoined on_joined)
    : options_(options),
      state_(state),
      replica_(replica),
      time_(time),
      node_(node),
      replies_(replies),
      connections_(connections),
      hosts_(hosts),
      on_joined_(std::move(on_joined)),
      writes_(
          replica,
          [this](const Waiter& waiter, const Writes::Fate& fate) { on_done(waiter, fate); },
          &applied_) {}

// ---- requests -----------------------------------------------------------------------------------

void WriteHandler::add(Request request) {
  name_first_tasks(*state_, &std::get<Op>(request.what));
  if (!check_request(request) || !pass_filter(request)) return;
  if (std::string user = user_with_unknown_groups(request); !user.empty()) {
    replies_->post(LookUpGroups{std::move(user), std::move(request)});
    return;
  }
  Command command;
  command.client = session_from_0_1(*state_, request).value_or(connections_->session_of(request));
  command.op_hash = request.op_hash;
  command.op_seq = request.op_seq;
  command.lowest_unanswered = request.lowest_unanswered;
  command.session_start_index = request.session_start_index;
  command.resent = request.resent;
  command.who = *request.who;
  command.who.groups = std::move(request.groups);
  command.op = std::move(std::get<Op>(request.what));
  // The identity comes from the connection. A request may name another user only if its sender
  // acts on behalf of others.
  if (auto* join = std::get_if<Join>(&command.op); join != nullptr && !prepare_join(request, join))
    return;
  if (auto* notify = std::get_if<Notify>(&command.op)) {
    notify->host = request.who->name;
    const int64_t time_ms = time_->time_ms();
    const uint64_t now_ms = time_->now_ms();
    for (Report& report : notify->items)
      report.time_ms = time_->steady().corrected_ms(report.time_ms, time_ms, now_ms);
  }
  if (auto* spec = std::get_if<JobSpec>(&command.op)) {
    set_owner(*request.who, spec);
    // Clients and schedulers of 0.7 take an array's ID for its first task's.
    const OlderScheduler* const scheduler = connections_->oldest_scheduler();
    command.own_array_id = !spec->array.empty() && state_->version() >= state::kVersion08 &&
                           (request.release == 0 || request.release >= state::kVersion08) &&
                           (scheduler == nullptr || scheduler->release >= state::kVersion08);
  }
  if (request.filter) {
    command.filter_rejected = request.filter->rejected;
    command.filter_message = std::move(request.filter->message);
  }
  if (auto* change = std::get_if<ConfigChange>(&command.op))
    keep_newer_settings(*state_, request.release, change);
  if (auto* control = std::get_if<PolicyControl>(&command.op))
    keep_newer_settings(*state_, request.release, control);
  // A process that was given only XCE_JOB_ID and XCE_ATTEMPT, as over ssh, names no cluster.
  const bool is_from_this_cluster =
      request.origin_cluster_id == 0
          ? state_->job(request.origin_job) != nullptr
          : request.origin_cluster_id == public_cluster_id(*state_, *replica_);
  if (is_from_this_cluster) {
    command.origin_job = request.origin_job;
    command.origin_attempt = request.origin_attempt;
  }
  if (auto* dispatches = std::get_if<Dispatches>(&command.op))
    dispatches->term = node_->role().term;
  if (!check_version(request, &command.op)) return;
  if (!check_clock(request, command.op) || !check_schedulers(request, command.op)) return;
  if (auto* dispatches = std::get_if<Dispatches>(&command.op)) {
    if (const OlderScheduler* const sender = connections_->older_scheduler(request.conn))
      void_decisions_of_older_scheduler(*state_, sender->release, dispatches);
  }
  // A small message can expand to a large command: Cap'n Proto pointers may share their target.
  const size_t bytes = encoded_bytes(command);
  if (bytes > kMaxWriteBytes) {
    replies_->fail(request, code::kWriteTooLarge(name_of(request.ask), bytes, kMaxWriteBytes));
    return;
  }
  const uint64_t us = work_us(*state_, command.op, bytes);
  writes_.add(std::move(command),
              Waiter{request.conn, request.seq, request.ask, request.deadline_ms}, us);
}

void WriteHandler::preview(Request request) {
  name_first_tasks(*state_, &std::get<Op>(request.what));
  if (!check_request(request)) return;
  if (std::string user = user_with_unknown_groups(request); !user.empty()) {
    replies_->post(LookUpGroups{std::move(user), std::move(request)});
    return;
  }
  Command command;
  command.who = *request.who;
  command.who.groups = request.groups;
  command.op = std::get<Op>(request.what);
  if (!check_version(request, &command.op)) return;
  ChangePreview preview;
  const Result result = state_->preview(
      std::move(command), time_of_state(*time_, *state_), [this] { replica_->keep_alive(); },
      &preview);
  if (result.status != 0) return replies_->fail(request, result.message);
  Answer reply = replies_->answer_to(request);
  reply.body = std::move(preview);
  replies_->send(request, std::move(reply));
}

bool WriteHandler::check_request(const Request& request) {
  const Op& op = std::get<Op>(request.what);
  if (CodedText why; !may_change(*request.who, op, &why)) {
    replies_->fail(request, std::move(why));
    return false;
  }
  if (const auto* control = std::get_if<JobControl>(&op)) {
    const size_t ids = control->ids.size() + control->downstream.size();
    const bool is_unit = state::is_unit_requeue(*control);
    if (ids > (is_unit ? kMaxUnitIds : kMaxControlIds)) {
      replies_->fail(request, is_unit ? code::kRequeueTooManyJobs(kMaxUnitIds)
                                      : code::kTooManyJobIds(ids, kMaxControlIds));
      return false;
    }
  }
  if (CodedText why = dependency_refusal(*state_, op); !why.empty()) {
    replies_->fail(request, std::move(why));
    return false;
  }
  if (const CodedText why = host_list_refusal(op, [this] { replica_->keep_alive(); });
      !why.empty()) {
    replies_->fail(request, unless_resent(request, why));
    return false;
  }
  if (std::max(request.who->user.size(), request.who->name.size()) > state::kMaxUserNameBytes) {
    replies_->fail(request, code::kClientNameTooLong(state::kMaxUserNameBytes));
    return false;
  }
  return true;
}

// A rejection still goes through the log, where an earlier attempt of the same request may have been
// accepted.
bool WriteHandler::pass_filter(Request& request) {
  Op& op = std::get<Op>(request.what);
  auto* const spec = std::get_if<JobSpec>(&op);
  if (request.filter) {
    if (request.filter->busy) {
      replies_->fail(request, code::kFilterBusy());
      return false;
    }
    if (request.filter->rejected && spec != nullptr) spec->body = nullptr;
    return true;
  }
  const Identity& who = *request.who;
  if (spec != nullptr && !spec->options->admin_comment.empty() &&
      !state::has_right(who, authz::Right::kExceedLimits)) {
    replies_->fail(request, code::kAdminCommentNeedsAdmin());
    return false;
  }
  if (!options_->submit_filter || !needs_filter(op)) return true;
  if (spec != nullptr) set_owner(who, spec);
  if (!prepare_for_filter(*state_, &request)) {
    replies_->fail(request, code::kTooManyFilteredJobs(kMaxFilteredJobs));
    return false;
  }
  options_->submit_filter(std::move(request));
  return false;
}

// The user whose groups must be looked up to decide on access to the job's queue. Empty if the
// groups are known or do not matter.
std::string WriteHandler::user_with_unknown_groups(const Request& request) const {
  const Op& op = std::get<Op>(request.what);
  const auto* control = std::get_if<JobControl>(&op);
  const auto* spec = control != nullptr ? &control->modify : std::get_if<JobSpec>(&op);
  if (request.groups_known || spec == nullptr) return "";
  const Identity& who = *request.who;
  if (control != nullptr && spec->queue.empty())
    return needs_groups(*state_, who, *control) ? who.user : "";
  const std::string& user =
      control != nullptr || who.role == Role::kUser || spec->user.empty() ? who.user : spec->user;
  const bool names_none = spec->queue.empty() && spec->options->queues.empty();
  for (const auto& [name, queue] : state_->queues())
    if (((names_none && queue.is_default) || names_queue(*spec, name)) &&
        !queue.allowed_groups.empty() && !state::is_one_of(queue.allowed_users, user))
      return user;
  return "";
}

bool WriteHandler::prepare_join(const Request& request, Join* join) {
  if (request.op_hash != 0) {
    replies_->fail(request, code::kJoinWithOperationId());
    return false;
  }
  if (join->role != request.who->role) {
    replies_->fail(request,
                   code::kJoinRoleMismatch(name_of(join->role), name_of(request.who->role)));
    return false;
  }
  drop_cluster_claim(join);
  join->instance_key = request.who->instance_key;
  join->host_key = request.who->host_key;
  const bool places_jobs = join->role == Role::kWorker || join->role == Role::kScheduler;
  join->term = places_jobs ? node_->role().term : 0;
  if (join->role != Role::kWorker) return true;
  const std::string& name = request.who->name;
  join->host.name = name;
  join->lease_ms = options_->lease_ms;
  join->short_lease_ms = join->short_leases && join->lease_ms != 0 ? options_->short_lease_ms : 0;
  join->drain_after = options_->drain_after;
  if (std::any_of(name.begin(), name.end(), [](unsigned char c) { return c < ' ' || c == 0x7f; })) {
    replies_->fail(request, code::kHostNameControlCharacters());
    return false;
  }
  if (!hosts_->admit(request, time_->now_ms())) {
    on_joined_(request.conn, code::kWorkerAlreadyRunning(name));
    replies_->fail(request, code::kWorkerAlreadyRunning(name));
    return false;
  }
  return true;
}

// A scheduler learns of a step of the clock a moment later. Until then, every timeout of a pool
// seems to have passed.
bool WriteHandler::check_clock(const Request& request, const Op& op) {
  const auto* const control = std::get_if<PoolControl>(&op);
  const auto stops = [](const InstanceChange& change) {
    return change.action == InstanceAction::kStop || change.action == InstanceAction::kStopFailed;
  };
  if (control == nullptr || request.who->role != Role::kScheduler ||
      !time_->steady().has_just_stepped(time_->now_ms()) ||
      std::none_of(control->items.begin(), control->items.end(), stops))
    return true;
  replies_->fail(request, code::kClockHasJustStepped());
  return false;
}

// ---- the controller's own commands --------------------------------------------------------------

void WriteHandler::add_own(Op op) {
  Command command;
  command.who.role = Role::kController;
  command.who.name = absl::StrCat("controller ", node_->id());
  command.op = std::move(op);
  const uint64_t us = work_us(*state_, command.op, 0);
  writes_.add(std::move(command), Waiter{}, us);
}

void WriteHandler::note_backup() {
  if (!node_->serving() || !state::rule::kBooks.holds_at(state_->version())) return;
  writes_.note_backup();
  add_own(Tick{});
}

void WriteHandler::propose(uint64_t now_ms) {
  if (awaits_version() && writes_.idle()) {
    update_common_version();
    add_own(Tick{});
  }
  if (!writes_.idle()) writes_.set_cluster_id(cluster_id_to_propose(*state_, *replica_));
  writes_.set_clock(time_->steady().offset_ms(), time_->steady().serving_since_ms());
  writes_.propose(now_ms, time_->time_ms(), common_version_);
}

// Whether an occurrence has begun or ended since the last check. Checks once per second.
bool WriteHandler::reservation_has_turned() {
  const int64_t time_ms = time_->time_ms();
  if (time_ms / 1000 == reservations_checked_ms_ / 1000) return false;
  const int64_t since_ms = std::exchange(reservations_checked_ms_, time_ms);
  const auto& all = state_->reservations();
  return std::any_of(all.begin(), all.end(), [&](const auto& entry) {
    const Occurrence next = Timetable(entry.second).next(since_ms);
    return (next.start_ms > since_ms ? next.start_ms : next.end_ms) <= time_ms;
  });
}

// Checks ten times per second.
bool WriteHandler::service_is_due() {
  const int64_t time_ms = time_->time_ms();
  if (std::exchange(services_checked_ms_, time_ms) / 100 == time_ms / 100) return false;
  const state::ServiceTable& all = state_->services();
  return std::any_of(all.begin(), all.end(), [time_ms](const auto& entry) {
    const int64_t due_ms = entry.second.record.due_ms;
    return due_ms != 0 && due_ms <= time_ms;
  });
}

void WriteHandler::add_ticks(uint64_t now_ms) {
  if (common_version_ > state_->version()) add_own(Tick{});
  if (pending_step_ms(*time_, *state_) != 0) add_own(Tick{});
  if (reservation_has_turned()) add_own(Tick{});
  if (service_is_due()) add_own(Tick{});
  constexpr uint64_t kDeadlineTickMs = 10'000;
  const uint64_t passed_ms = now_ms - last_tick_ms_;
  if (passed_ms < std::min(options_->tick_ms, kDeadlineTickMs)) return;
  const auto stats = state_->stats();
  if (passed_ms < options_->tick_ms && stats.deadlines == 0) return;
  last_tick_ms_ = now_ms;
  // Without entries, the ledger would take the capacity of idle hosts for unknown.
  if (stats.sessions + stats.deadlines + stats.running + state_->reservations().size() > 0 ||
      !state_->hosts().empty())
    add_own(Tick{});
}

// ---- cluster versions ---------------------------------------------------------------------------

void WriteHandler::update_common_version() {
  // A new cluster does not wait for founders that are down. Otherwise such a controller may run any
  // release that could join.
  const bool is_new = state_->applied() == 0;
  common_version_ = own_version();
  for (const NodeStatus& node : replica_->nodes()) {
    if (!node.connected && is_new) continue;
    common_version_ =
        std::min(common_version_, node.connected ? version_of(node.release) : ClusterVersion{0});
  }
  common_version_ = std::max(common_version_, oldest_supported_version());
}

bool WriteHandler::awaits_version() const {
  return node_->serving() &&
         (state_->applied() == 0 || state_->version() < oldest_supported_version());
}

// The version that an operation needs, if the cluster has not reached it; otherwise 0.
ClusterVersion WriteHandler::missing_version(const Op& op) const {
  if (own_version() <= state_->version()) return 0;
  const ClusterVersion needed = wire::version_needed(op);
  return needed > state_->version() ? needed : 0;
}

bool WriteHandler::check_version(const Request& request, Op* op) {
  ClusterVersion needed = missing_version(*op);
  const Role role = request.who->role;
  const bool is_daemon = role == Role::kWorker || role == Role::kScheduler;
  // Any rise of the version can let a daemon keep more of its fields.
  if (needed != 0 && is_daemon) needed = state_->version() + 1;
  if (needed != 0) update_common_version();
  if (needed != 0 && needed <= common_version_) {
    // The last controller has just been upgraded. The version takes effect after the next entry, and
    // libxce retries.
    add_own(Tick{});
    replies_->fail(request, code::kClusterVersionChanging());
    return false;
  }
  if (std::holds_alternative<Join>(*op)) connections_->set_left_out(request.conn, needed);
  if (needed != 0 && is_daemon) {
    // A daemon's newer fields are omitted until all controllers support them. It then joins again.
    *op = wire::without_newer(*op, state_->version());
    needed = missing_version(*op);
  }
  if (needed == 0) return true;
  replies_->fail(request, code::kFeatureNeedsRelease(version_text(needed)));
  return false;
}

bool WriteHandler::check_schedulers(const Request& request, const Op& op) {
  const bool joins = std::holds_alternative<Join>(op);
  const OlderScheduler* const oldest =
      joins ? connections_->older_scheduler(request.conn) : connections_->oldest_scheduler();
  if (oldest == nullptr) return true;
  const DaemonRelease needed =
      joins ? scheduler_release_for_site(*state_) : scheduler_release_for_op(op);
  if (needed.version <= oldest->release) return true;
  // The active scheduler may always rejoin, or upgrading the controllers could stop all scheduling.
  if (joins && oldest->session == state_->scheduler().client) {
    spdlog::warn("scheduler {} does not support {}; the affected jobs wait until it is upgraded",
                 oldest->name, needed.options);
    return true;
  }
  const CodedText refusal = code::kSchedulerTooOld(oldest->name, version_text(oldest->release),
                                                   needed.options, version_text(needed.version));
  // An earlier attempt of the same request may have been accepted before that scheduler connected.
  replies_->fail(request, unless_resent(request, refusal));
  return false;
}

// ---- answers ------------------------------------------------------------------------------------

void WriteHandler::on_done(const Waiter& waiter, const Writes::Fate& fate) {
  if (waiter.conn == 0) return;
  Answer reply = replies_->answer_to(waiter.conn, waiter.seq, waiter.ask);
  switch (fate.kind) {
    case Writes::Fate::kResult:
      reply.index = fate.index;
      fill_result(waiter.ask, *fate.result, node_->role().term, &reply);
      if (waiter.ask == OpCode::kJoin && (reply.status == 0 || !reply.message.empty()))
        on_joined_(waiter.conn, reply.status == 0 ? CodedText() : reply.message);
      if (is_one_way(waiter.ask)) {
        replies_->count(reply);
        return;
      }
      break;
    case Writes::Fate::kTooLate: reply.refuse(code::kWriteDeadlinePassed()); break;
    case Writes::Fate::kBusy: reply.refuse(code::kTooManyWrites()); break;
    case Writes::Fate::kNotApplied:
      if (node_->serving()) {
        reply.refuse(code::kWriteNotAccepted());
      } else {
        replies_->fill_refusal(&reply);
        if (node_->disk_ok()) reply.refuse(code::kPrimaryRoleLost(reply.message));
      }
      break;
    case Writes::Fate::kUnknown: reply.refuse(code::kWriteOutcomeUnknown()); break;
  }
  replies_->send_result(std::move(reply));
}

}  // namespace xce::service
