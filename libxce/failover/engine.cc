// Calls, events and decisions. Its connections are in engine_connections.cc.
#include "libxce/failover/engine.h"

#include <algorithm>
#include <climits>
#include <cstdlib>

#include "absl/strings/str_cat.h"
#include "common/base/check.h"
#include "libxce/failover/worker_search.h"
#include "model/codes/client.h"

namespace xce::client {
namespace {

constexpr int64_t kFireAndForgetMs = 1000;  // for a reconnect on behalf of a call without a reply
constexpr int64_t kLastAttemptMs = 100;     // from a call's last attempt to its deadline
constexpr size_t kMaxTrail = 32;

// Whether this refusal of a write also holds for its earlier attempts. These statuses are either
// the state machine's remembered result or follow from the request alone. BUSY, AUTH and PERM can
// also come from a controller that has not looked for an earlier result.
bool settles_earlier_attempts(int status) {
  return status == -E_XCE_DUP_JOB || status == -E_XCE_NOENT || status == -E_XCE_STALE ||
         status == -E_XCE_INVALID;
}

void append_text(const char* suffix, CodedText* to) { *to = to->with_text(to->text() + suffix); }

bool makes_one_pass(Category category) {
  return category == Category::kFireAndForget || category == Category::kAnyNode;
}

}  // namespace

Engine::Engine(Settings settings)
    : candidates_(std::move(settings.candidates)),
      config_([&] {
        settings.retry.candidates = static_cast<int>(candidates_.size());
        return settings.retry;
      }()),
      random_(std::move(settings.random)),
      next_op_seq_(settings.first_op_seq),
      spares_([this] { return random_(); }) {}

// ---- calls --------------------------------------------------------------------------------------

CallId Engine::begin(const NewCall& what, int64_t now_ms) {
  now_ms_ = now_ms;
  const CallId id = ++last_call_;
  Call& call = calls_[id];
  call.what = what;
  call.state.write = what.category == Category::kWrite;
  call.state.deadline_ms = what.deadline_ms;
  call.passes_before = passes_;
  call.attempts_before = attempts_;
  if (what.category == Category::kHangUp) {
    end(id, 0);
    if (link_.serving && calls_.empty()) leave_link();
    return id;
  }
  const bool down = link_.id == 0 && failover_.not_before_ms > now_ms_;
  if (what.category == Category::kFireAndForget) {
    call.state.deadline_ms = std::min(what.deadline_ms, what.started_ms + kFireAndForgetMs);
    if (down) {
      end(id, -E_XCE_NOT_READY);
      return id;
    }
  }
  if ((down && what.category == Category::kAnyNode) || what.category == Category::kListedNode) {
    no_primary(id);
  } else if (call.state.write && !what.own_id) {
    held_.insert(id);
    admit_writes();
  } else {
    if (call.state.write) call.op_seq = 1;
    if (what.session_start_index != 0) {
      call.session_start_index = what.session_start_index;
      call.state.sends = 1;  // perhaps by an earlier process: "sent only once" is not known
    }
    waiting_.insert(id);
  }
  if (down) leave_time_for_last_attempt();
  go_on();
  return id;
}

// No more writes are unanswered at once than the cluster remembers of a client.
void Engine::admit_writes() {
  while (!held_.empty() &&
         (open_ops_.empty() || next_op_seq_ - *open_ops_.begin() < XCE_DEDUP_WINDOW)) {
    const CallId id = *held_.begin();
    held_.erase(held_.begin());
    open_ops_.insert(calls_.at(id).op_seq = next_op_seq_++);
    waiting_.insert(id);
  }
}

// After each event: the next step of the calls that wait for a primary.
void Engine::go_on() {
  follow_successor();
  if (link_.serving) {
    while (!waiting_.empty()) send(*waiting_.begin(), link_.id);
  } else if (link_.id == 0 && !waiting_.empty() && races_.count(kForLink) == 0 &&
             failover_.not_before_ms <= now_ms_) {
    look_for_primary();
  }
  check_calls();
}

void Engine::check_calls() const {
  // Each call is in exactly one place. One that is in none is never sent, and one that is in two is
  // sent or ended twice.
  const size_t racing = races_.size() - races_.count(kForLink) - races_.count(kForProbe);
  XCE_CHECK(held_.size() + waiting_.size() + in_flight_.size() + visits_.size() + racing ==
            calls_.size());
  // A request of a lost connection must wait again, or it is never resent.
  XCE_CHECK(in_flight_.empty() || link_.serving);
  // An operation number that outlives its call holds back later writes forever.
  XCE_CHECK(open_ops_.size() + held_.size() <= calls_.size());
  // Only the end of an open write admits a held one.
  XCE_CHECK(held_.empty() || !open_ops_.empty());
  // The hook needs the thread of a waiting call, or the new connection never serves.
  XCE_CHECK(hook_call_ == 0 || waiting_.count(hook_call_) != 0);
}

void Engine::send(CallId id, ConnectionId connection) {
  waiting_.erase(id);
  Call& call = calls_.at(id);
  if (call.what.category == Category::kConnect) return end(id, 0);
  if (now_ms_ >= call.state.deadline_ms) return time_is_up(id);  // the hook took that long
  if (link_.is_older && connection == link_.id && call.what.check_older) {
    ReplyHeader refusal;
    refusal.message = call.what.check_older(link_.release);
    if (!refusal.message.empty()) return end(id, -E_XCE_INVALID, &refusal);
  }
  Envelope envelope;
  envelope.seq = ++last_seq_;
  envelope.deadline_ms =
      static_cast<uint32_t>(std::max<int64_t>(1, call.state.deadline_ms - now_ms_));
  // The controllers forget results below the lowest open number, and could not detect a resend.
  XCE_CHECK(!call.state.write || call.what.own_id || open_ops_.count(call.op_seq) != 0);
  if (call.state.write) {
    if (!call.session_start_index) call.session_start_index = session_start_index_;
    envelope.op_seq = call.op_seq;
    envelope.lowest_unanswered = call.what.own_id ? call.op_seq : *open_ops_.begin();
    envelope.session_start_index = *call.session_start_index;
    envelope.resent = call.state.maybe_applied;
  }
  ++call.state.sends;
  effects_.push_back(Send{connection, id, envelope});
  if (call.what.category == Category::kFireAndForget) return end(id, 0);
  call.seq = envelope.seq;
  call.sent_ms = now_ms_;
  if (connection != link_.id) return;
  if (in_flight_.empty()) link_.asked_ms = now_ms_;
  in_flight_[call.seq] = id;
  link_.due = true;
}

void Engine::answered(CallId id, const ReplyHeader& reply) {
  Call& call = calls_.at(id);
  Outcome outcome = outcome_of(reply, Outcome::Kind::kReply, link_.target);
  const bool any_node = call.what.category == Category::kAnyNode;
  if (any_node) outcome.term = outcome.cluster_id = 0;  // it need not be a primary's: no fence
  call.state.retries = static_cast<int>(passes_ - call.passes_before);
  const Decision d = decide_on(outcome, &call.state, retries_of(call));
  if (d.action == Action::kReturn) {
    if (reply.status == 0 && !any_node)
      session_start_index_ = std::max(session_start_index_, reply.index);
    if (!any_node) link_.answered_ms = now_ms_;
    had_turn_ = false;
    return end(id, d.result, &reply);
  }
  // It is no primary, or needs a new hello. The request was not applied, or will be recognized.
  if (d.new_start_index && call.what.session_start_index == 0) call.session_start_index.reset();
  call.message = reply.message;
  in_flight_.erase(std::exchange(call.seq, 0));
  waiting_.insert(id);
  note_attempt(link_.target, d.fenced ? "is an outdated primary" : xce_errname(outcome.status));
  leave_link();
  wait_for_turn();
  give_up_hopeless(d.delay_ms);
}

void Engine::time_is_up(CallId id) {
  Call& call = calls_.at(id);
  if (held_.count(id) != 0) return end(id, -E_XCE_BUSY);
  if (in_flight_.count(call.seq) != 0) {
    call.state.maybe_applied = call.state.maybe_applied || call.state.write;
    call.message = absl::StrCat("no answer from ", to_string(address_of(link_.target)),
                                " within the call's deadline");
  } else if (const auto race = races_.find(kForLink);
             race != races_.end() && !std::exchange(race->second.told, true)) {
    for (const auto& [connection, target] : race->second.running)
      note_attempt(target, xce_errname(ETIMEDOUT));
  }
  end_unserved(id);
}

// Alive or not, nobody has served the call: one distinct status for all of it, unless the cause is
// a controller's lack of room.
void Engine::end_unserved(CallId id) {
  if (!full_) return end(id, -E_XCE_NOT_READY);
  ReplyHeader refusal;
  refusal.message =
      code::kControllerRefusedConnection(to_string(address_of(full_->target)), full_->message);
  end(id, -E_XCE_BUSY, &refusal);
}

// No controller serves as primary, as far as this call can wait.
void Engine::no_primary(CallId id) {
  Call& call = calls_.at(id);
  if (call.what.category != Category::kAnyNode && call.what.category != Category::kListedNode)
    return end_unserved(id);
  waiting_.erase(id);
  for (int i = 0; i < config_.candidates; ++i)
    call.to_visit.push_back(
        {(std::max(failover_.target.candidate, 0) + i) % config_.candidates, "", 0});
  visit_next(id);
}

// After a failed attempt: ends the calls that have used up their passes, and those of a single pass
// whose time does not suffice for the next attempt, in delay_ms.
void Engine::give_up_hopeless(int delay_ms) {
  for (auto it = waiting_.begin(); it != waiting_.end();) {
    const CallId id = *it++;
    const Call& call = calls_.at(id);
    if (passes_ - call.passes_before > static_cast<uint64_t>(retries_of(call)) ||
        (makes_one_pass(call.what.category) && failover_.not_before_ms >= call.state.deadline_ms))
      no_primary(id);
  }
  if (waiting_.empty()) return;
  leave_time_for_last_attempt();
  stats_.backoff_ms +=
      static_cast<uint64_t>(std::clamp<int64_t>(failover_.not_before_ms - now_ms_, 0, delay_ms));
}

// Shortens a back-off that would outlast every waiting call, so that a primary that appears before
// the deadline is found. The workers of a large cluster keep to their turns.
void Engine::leave_time_for_last_attempt() {
  if (spread_ms_ != 0) return;
  int64_t last_ms = now_ms_;
  for (const CallId id : waiting_)
    last_ms = std::max(last_ms, calls_.at(id).state.deadline_ms - kLastAttemptMs);
  if (last_ms > now_ms_) failover_.not_before_ms = std::min(failover_.not_before_ms, last_ms);
}

// reply: the controller's word that ends it; null: there is none.
void Engine::end(CallId id, int status, const ReplyHeader* reply) {
  const auto found = calls_.find(id);
  // A call ends once: its caller has already returned with the first result.
  XCE_CHECK(found != calls_.end());
  if (found == calls_.end()) return;
  const Call call = std::move(found->second);
  calls_.erase(found);
  waiting_.erase(id);
  held_.erase(id);
  in_flight_.erase(call.seq);
  end_race(id);
  for (auto it = visits_.begin(); it != visits_.end();) {
    if (it->second != id) {
      ++it;
      continue;
    }
    effects_.push_back(HangUp{it->first});
    it = visits_.erase(it);
  }
  if (!call.what.own_id) open_ops_.erase(call.op_seq);
  CallResult result;
  result.status = status;
  result.answered = reply != nullptr && call.seq != 0 && reply->seq == call.seq;
  result.maybe_applied = call.state.maybe_applied;
  result.op_seq = call.op_seq;
  result.attempts = static_cast<int>(attempts_ - call.attempts_before) +
                    (status >= 0 || reply != nullptr ? 1 : 0);
  if (status < 0) describe_failure(call, status, reply, &result);
  effects_.push_back(EndCall{id, std::move(result)});
  admit_writes();
}

void Engine::describe_failure(const Call& call, int status, const ReplyHeader* reply,
                              CallResult* result) {
  const bool in_doubt =
      call.state.maybe_applied && !(result->answered && settles_earlier_attempts(status));
  result->outcome = in_doubt ? XCE_OUTCOME_MAYBE : XCE_NOT_APPLIED;
  if (reply != nullptr && reply->outcome == 2) result->outcome = XCE_OUTCOME_MAYBE;
  if (reply != nullptr && reply->outcome == 3) result->outcome = XCE_APPLIED;
  const uint64_t failed = attempts_ - call.attempts_before;
  for (size_t i = trail_.size() - std::min<size_t>(trail_.size(), failed); i < trail_.size(); ++i)
    append_to_trail(trail_[i].second, trail_[i].first - call.what.started_ms, &result->trail);
  if (call.what.category == Category::kFireAndForget) ++stats_.ff_dropped;
  if (status != -E_XCE_NOT_READY) {
    const bool told = reply != nullptr && !reply->message.empty();
    result->message = told ? reply->message : CodedText(xce_strerror(status));
    if (in_doubt && status != -E_XCE_OUTCOME_UNKNOWN)
      append_text("; an earlier attempt may have been applied", &result->message);
    return;
  }
  const int64_t took_ms = now_ms_ - call.what.started_ms;
  const char* const plural = failed == 1 ? "" : "s";
  const std::string tried = absl::StrCat(failed, " attempt", plural, " in ", took_ms, " ms");
  if (call.what.category != Category::kFireAndForget) {
    ++stats_.exhaustions;
    const char* const cause = call.seq != 0 ? "the request was sent, but no reply was read"
                                            : "the request could not be sent in that time";
    log(XCE_LOG_WARN,
        failed == 0 ? absl::StrCat("gave up after ", took_ms, " ms: ", cause,
                                   "; this process, the network or a controller may be slow")
                    : absl::StrCat("no controller is available as primary; gave up after ", tried,
                                   " (", result->trail, ")"));
  }
  result->message = call.message.empty()
                        ? code::kPrimaryNotFound(failed, plural, took_ms)
                        : code::kPrimaryNotServing(failed, plural, took_ms, call.message);
  if (result->outcome == XCE_OUTCOME_MAYBE)
    append_text("; the request may have been applied", &result->message);
}

// ---- events -------------------------------------------------------------------------------------

void Engine::received(ConnectionId id, const ReplyHeader& reply, int64_t now_ms) {
  now_ms_ = now_ms;
  if (reply.spread_ms != 0) spread_ms_ = reply.spread_ms;
  if (reply.seq != kHelloSeq && is_spare(id)) return;
  if (reply.seq == kHelloSeq && id != link_.id) consider_spare(id, reply);
  if (id == link_.id) {
    if (reply.seq == kHelloSeq && reply.status == 0) {
      slurm_release_ = reply.slurm_release;
      cluster_name_ = reply.cluster_name;
      poll_ms_ = reply.poll_ms;
    }
    if (reply.seq == kHelloSeq || !spares_planned_) {
      learn(reply.members);  // they may have changed
      plan_spares();
    }
    if (const auto call = in_flight_.find(reply.seq); call != in_flight_.end())
      answered(call->second, reply);
    link_.silent_ms = 0;
    link_.due = !in_flight_.empty();
  } else if (const auto visit = visits_.find(id); visit != visits_.end()) {
    Call& call = calls_.at(visit->second);
    if (reply.seq == call.seq &&
        (reply.status == 0 || call.what.category == Category::kListedNode)) {
      end(visit->second, -std::abs(reply.status), &reply);
    } else if (reply.seq == call.seq) {
      call.message = reply.message;
      visit_failed(id, xce_errname(reply.status));
    }
  } else if (const auto purpose = race_of(id)) {
    race_answered(*purpose, id, reply);
  }
  go_on();
}

void Engine::closed(ConnectionId id, int error, int64_t now_ms) {
  now_ms_ = now_ms;
  spares_.remove(id, /*refused=*/error == EKEYREJECTED, now_ms_);
  if (id == link_.id) {
    link_.broken = true;
    Outcome outcome;
    outcome.from = link_.target;
    if (link_.serving) lose_link(outcome, xce_errname(error));
  } else if (visits_.count(id) != 0) {
    visit_failed(id, xce_errname(error));
  } else if (const auto purpose = race_of(id)) {
    racer_failed(*purpose, id, error);
  }
  go_on();
}

void Engine::tick(int64_t now_ms) {
  now_ms_ = now_ms;
  std::vector<Purpose> purposes;
  for (const auto& [purpose, race] : races_) purposes.push_back(purpose);
  for (const Purpose purpose : purposes) {
    const auto found = races_.find(purpose);
    if (found == races_.end()) continue;
    Race& race = found->second;
    if (now_ms_ >= race.give_up_ms) {
      if (purpose == kForLink) ++silent_races_;
      for (const auto& [id, target] : std::map<ConnectionId, Target>(race.running)) {
        if (purpose == kForLink) spares_.remove(id, /*refused=*/false, now_ms_);
        release(id);
        racer_failed(purpose, id, ETIMEDOUT);  // the last one ends the race
      }
    } else if (!race.redial.empty() && now_ms_ >= race.redial_ms) {
      redial();
    } else if (race.launched < race.targets.size() && now_ms_ >= race.next_launch_ms) {
      launch(purpose);
    }
  }
  watch_link();
  tend_spares();
  for (const auto& [id, call] : std::map<ConnectionId, CallId>(visits_))
    if (now_ms_ >= calls_.at(call).visit_until_ms) visit_failed(id, xce_errname(ETIMEDOUT));
  for (auto it = calls_.begin(); it != calls_.end();) {
    const auto& [id, call] = *it++;
    if (now_ms_ >= call.state.deadline_ms && id != hook_call_) time_is_up(id);
  }
  last_tick_ms_ = now_ms_;
  go_on();
}

void Engine::stop(int64_t now_ms) {
  now_ms_ = now_ms;
  for (const auto& [seq, id] : in_flight_)
    if (Call& call = calls_.at(id); call.state.write) call.state.maybe_applied = true;
  held_.clear();
  while (!calls_.empty()) end(calls_.begin()->first, -ECANCELED);
  races_.clear();
  spares_.set_standbys({}, 0, now_ms_);
  link_ = {};
  hook_call_ = 0;
}

// ---- decisions ----------------------------------------------------------------------------------

// decide() on the shared state, with what follows from it for all: counts and log lines.
Decision Engine::decide_on(const Outcome& outcome, CallState* call, int max_retries) {
  FailoverConfig config = config_;
  config.max_retries = max_retries;
  if (config.holds_lease) config.max_delay_ms = worker_backoff_cap_ms(spread_ms_);
  const int retries_before = call->retries;
  const Decision d = decide(config, &failover_, call, outcome, now_ms_, random_());
  passes_ += static_cast<uint64_t>(call->retries - retries_before);
  stats_.retries += static_cast<uint64_t>(call->retries - retries_before);
  if (outcome.has_hint) ++stats_.redirects;
  const bool moved = d.action == Action::kConnect || d.action == Action::kGiveUp;
  if (moved && !(failover_.target == outcome.from)) {
    ++stats_.rotations;
    log(XCE_LOG_INFO, absl::StrCat("failing over from ", to_string(address_of(outcome.from)),
                                   " to ", to_string(address_of(failover_.target))));
  }
  return d;
}

// An attempt on behalf of all calls has failed.
void Engine::decide_for_all(const Outcome& outcome) {
  CallState nobody;
  nobody.deadline_ms = INT64_MAX;
  give_up_hopeless(decide_on(outcome, &nobody, INT_MAX).delay_ms);
}

Outcome Engine::outcome_of(const ReplyHeader& reply, Outcome::Kind kind, const Target& from) const {
  Outcome outcome;
  outcome.kind = kind;
  outcome.from = from;
  outcome.status = reply.status;
  outcome.term = reply.term;
  outcome.cluster_id = reply.cluster_id;
  outcome.has_hint =
      reply.status == E_XCE_REDIRECT && !reply.redirect.host.empty() && reply.redirect.port != 0;
  if (outcome.has_hint) outcome.hint = target_of(reply.redirect);
  return outcome;
}

// Passes after its first that a call may wait for.
int Engine::retries_of(const Call& call) const {
  return makes_one_pass(call.what.category) ? 0 : config_.max_retries;
}

// ---- what programs are told ---------------------------------------------------------------------

void Engine::note_attempt(const Target& target, const std::string& what) {
  ++attempts_;
  trail_.emplace_back(now_ms_, TrailEntry{to_string(address_of(target)), what});
  if (trail_.size() > kMaxTrail) trail_.pop_front();
}

void Engine::log(xce_log_level_t level, std::string text) {
  effects_.push_back(LogLine{level, std::move(text)});
}

std::string Engine::primary() const {
  return link_.serving ? to_string(address_of(link_.target)) : "";
}

}  // namespace xce::client
