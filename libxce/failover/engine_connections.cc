// The engine's connections: to the primary, those that race for it, and visits to any controller.
#include <algorithm>
#include <cerrno>
#include <climits>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "libxce/failover/engine.h"
#include "libxce/failover/worker_search.h"
#include "model/codes/client.h"

namespace xce::client {
namespace {

constexpr int64_t kStaggerMs = 250;  // until the next target joins a race
constexpr int64_t kConnectMs = 2000, kProbeMs = 1000, kVisitMs = 3000;
constexpr int64_t kPatientMs = 4000;  // instead of kConnectMs, when that was not enough for anybody
constexpr int kMostDoublings = 4;     // of kConnectMs, while all controllers stay silent
constexpr size_t kMostDialsToOne = 6;
constexpr int64_t kProbePauseMs = 50;
constexpr size_t kMaxLearned = 16;

struct Patience {   // with a connection, in milliseconds
  int64_t tick;     // between two looks at it
  int64_t ping;     // between two pings
  int64_t silence;  // until the other controllers are asked
  int64_t dead;     // until it is given up even when no other one serves
};
constexpr Patience kBusy = {25, 100, 250, 3000}, kIdle = {250, 1000, 1000, 4000};

}  // namespace

// ---- the connection to the primary --------------------------------------------------------------

void Engine::look_for_primary() {
  std::vector<Target> targets = {failover_.target};
  const auto add = [&](const Target& t) {
    if (std::find(targets.begin(), targets.end(), t) == targets.end()) targets.push_back(t);
  };
  // None of the whole list serves: the cluster may have moved to others. Every second try is
  // theirs, except after a redirect to a controller outside the list, which would be lost.
  if (failover_.round > 0 && failover_.target.candidate >= 0 && !learned_.empty() &&
      ++learned_turn_ % 2 == 0) {
    const Address& other = learned_[learned_turn_ / 2 % learned_.size()];
    targets.insert(targets.begin(), Target{-1, other.host, other.port});
  }
  for (const bool tried : {false, true})  // those that this pass has not tried come first
    for (int i = 0; i < config_.candidates; ++i)
      if (((failover_.tried >> i & 1u) != 0) == tried) add({i, "", 0});
  for (const Address& other : learned_) add({-1, other.host, other.port});
  // Not bounded by the calls' deadlines: the next call uses what this one has begun.
  const int64_t limit_ms = std::max(kConnectMs << std::min(silent_races_, kMostDoublings),
                                    failover_.round == 0 ? 0 : kPatientMs);
  start_race(kForLink, std::move(targets), now_ms_ + limit_ms + more_patience_ms());
  Race& race = races_.at(kForLink);
  race.redial = race.targets;
  race.redial_ms = next_redial_ms();
}

int64_t Engine::next_redial_ms() const {
  return now_ms_ +
         (config_.holds_lease ? worker_redial_ms(spread_ms_) : kPatientMs + more_patience_ms());
}

// A silent controller keeps the race open for seconds, during which any controller may return. The
// first connection to each and the latest ones stay in the race, because they may only be slow.
void Engine::redial() {
  Race& race = races_.at(kForLink);
  race.redial_ms = next_redial_ms();
  if (waiting_.empty() && !config_.holds_lease) return;
  race.targets.resize(race.launched);
  race.targets.insert(race.targets.end(), race.redial.begin(), race.redial.end());
  while (race.launched < race.targets.size()) launch(kForLink);
  for (const Target& target : race.redial) {
    std::vector<ConnectionId> ids;
    for (const auto& [id, to] : race.running)
      if (to == target) ids.push_back(id);
    if (ids.size() <= kMostDialsToOne) continue;
    race.running.erase(ids[1]);
    release(ids[1]);
  }
}

// A full controller explains a failed search until it answers otherwise, another one serves, or the
// others report that there is no primary.
void Engine::note_room(const Target& target, const ReplyHeader& hello) {
  if (hello.status == E_XCE_BUSY)
    full_ = Full{target, hello.message.text()};
  else if (full_ && (hello.status != E_XCE_REDIRECT || full_->target == target))
    full_.reset();
}

void Engine::hello_answered(ConnectionId id, const Target& target, const ReplyHeader& reply) {
  note_room(target, reply);
  silent_races_ = 0;
  const uint64_t old_cluster = failover_.cluster_id;
  CallState nobody;
  nobody.deadline_ms = INT64_MAX;
  const Decision d =
      decide_on(outcome_of(reply, Outcome::Kind::kHelloReply, target), &nobody, INT_MAX);
  if (d.action != Action::kProceed) {
    release(id);
    note_attempt(target, d.fenced ? "is an outdated primary" : xce_errname(reply.status));
    if (d.action == Action::kReturn)
      while (!waiting_.empty()) end(*waiting_.begin(), d.result, &reply);
    for (const CallId waiting : waiting_) calls_.at(waiting).message = reply.message;
    return give_up_hopeless(d.delay_ms);
  }
  learn(reply.members);
  if (old_cluster != 0 && reply.cluster_id != 0 && reply.cluster_id != old_cluster) {
    log(XCE_LOG_WARN,
        absl::StrCat(to_string(address_of(target)), " now belongs to a different cluster"));
    session_start_index_ = 0;
  }
  session_start_index_ = std::max(session_start_index_, reply.applied);
  ++generation_;
  ++stats_.reconnects;
  link_ = Link{};
  link_.id = id;
  link_.target = target;
  link_.term = reply.term;
  link_.node = reply.node;
  link_.release = reply.release;
  link_.is_older = reply.is_older;
  slurm_release_ = reply.slurm_release;
  cluster_name_ = reply.cluster_name;
  poll_ms_ = reply.poll_ms;
  spares_.remove(id, /*refused=*/false, now_ms_);
  plan_spares();
  hook_call_ = *waiting_.begin();
  effects_.push_back(RunHook{hook_call_});
}

void Engine::hook_done(bool ok, int64_t now_ms) {
  if (std::exchange(hook_call_, 0) == 0) return;
  now_ms_ = now_ms;
  if (ok && !link_.broken) {
    link_.serving = true;
    const std::string controller = to_string(address_of(link_.target));
    if (!served_by_.empty() && served_by_ != controller) {
      std::string line = absl::StrCat("connected to ", controller, " instead of ", served_by_);
      if (!trail_.empty()) {
        const TrailEntry& last = trail_.back().second;
        absl::StrAppend(&line, "; last failed attempt: ", last.address, " ", last.outcome);
      }
      log(XCE_LOG_INFO, std::move(line));
    }
    served_by_ = controller;
  } else {
    Outcome outcome;
    outcome.kind = ok ? Outcome::Kind::kTransport : Outcome::Kind::kHookFailed;
    outcome.from = link_.target;
    lose_link(outcome, ok ? "ended early" : "rejoin failed");
  }
  go_on();
}

// Hangs up. What was in flight may have reached the controller, and is sent again.
void Engine::leave_link() {
  effects_.push_back(HangUp{link_.id});
  if (link_.serving) effects_.push_back(TellLoss{});
  end_race(kForProbe);
  link_ = {};
  plan_spares();
  for (const auto& [seq, id] : std::exchange(in_flight_, {})) {
    Call& call = calls_.at(id);
    call.seq = 0;
    call.state.maybe_applied = call.state.maybe_applied || call.state.write;
    waiting_.insert(id);
  }
}

void Engine::lose_link(const Outcome& why, const std::string& note) {
  note_attempt(link_.target, note);
  leave_link();
  decide_for_all(why);
  wait_for_turn();
}

// Once in an outage: a worker's lease has room for one such wait. The first tenth of the spread
// is left to the election.
void Engine::wait_for_turn() {
  if (spread_ms_ == 0 || std::exchange(had_turn_, true)) return;
  failover_.not_before_ms +=
      static_cast<int64_t>((0.1 + 0.8 * random_()) * static_cast<double>(spread_ms_));
  // Without a hint, half of the workers skip one controller: not all are redirected by the same one.
  if (failover_.redirects == 0 && config_.candidates > 2 && random_() > 0.5)
    failover_.target = {(failover_.target.candidate + 1) % config_.candidates, "", 0};
}

// ---- silence ------------------------------------------------------------------------------------

void Engine::heard(ConnectionId id, int64_t at_ms) {
  if (id == link_.id && at_ms > last_tick_ms_) link_.silent_ms = 0;
}

int64_t Engine::next_tick_ms() const {
  if (calls_.empty() && races_.empty()) {
    if (!link_.serving) return INT64_MAX;
    const int64_t watch_ms =
        watches_idle_ ? now_ms_ + kIdle.tick + (link_.due ? 0 : more_patience_ms()) : INT64_MAX;
    return std::min(watch_ms, std::max(now_ms_ + 1, spares_.next_due_ms()));
  }
  const bool backs_off = !waiting_.empty() && link_.id == 0 && races_.count(kForLink) == 0;
  if (!backs_off) return now_ms_ + kBusy.tick;
  const int64_t deadline_ms = calls_.at(*waiting_.begin()).state.deadline_ms;
  return std::min({now_ms_ + (spread_ms_ != 0 ? kIdle : kBusy).tick, failover_.not_before_ms,
                   std::max(now_ms_ + 1, deadline_ms)});
}

// Pings, suspects and gives up a silent connection.
void Engine::watch_link() {
  if (!link_.serving || (in_flight_.empty() && !watches_idle_)) return;
  const Patience& patience = in_flight_.empty() ? kIdle : kBusy;
  // Counted by looks, not by the clock: a process that has slept did not listen either.
  if (link_.due)
    link_.silent_ms += std::min(patience.tick, now_ms_ - std::max(last_tick_ms_, link_.asked_ms));
  if (now_ms_ >= link_.asked_ms + patience.ping + 3 * more_patience_ms()) {
    link_.asked_ms = now_ms_;
    link_.due = true;
    effects_.push_back(Ping{link_.id});
  }
  if (link_.silent_ms >= patience.dead + more_patience_ms()) {
    Outcome outcome;
    outcome.from = link_.target;
    lose_link(outcome, xce_errname(ETIMEDOUT));
  } else if ((link_.silent_ms >= patience.silence + more_patience_ms() || writes_stall()) &&
             races_.count(kForProbe) == 0 && now_ms_ >= link_.next_probe_ms) {
    probe();
  }
}

// Not for the workers of a large cluster: their joins queue up after each failover.
bool Engine::writes_stall() const {
  const auto oldest = absl::c_find_if(
      in_flight_, [&](const auto& sent) { return calls_.at(sent.second).state.write; });
  if (spread_ms_ != 0 || oldest == in_flight_.end()) return false;
  const int64_t overdue_ms =
      now_ms_ - std::max(calls_.at(oldest->second).sent_ms, link_.answered_ms) - kBusy.silence;
  return overdue_ms >= 0 && now_ms_ >= link_.next_probe_ms + overdue_ms / 2;
}

// Asks all other controllers at once whether one of them is the primary now.
void Engine::probe() {
  std::vector<Target> targets;
  targets.reserve(config_.candidates + learned_.size());
  for (int i = 0; i < config_.candidates; ++i) targets.push_back({i, "", 0});
  for (const Address& other : learned_) targets.push_back({-1, other.host, other.port});
  targets.erase(std::remove(targets.begin(), targets.end(), link_.target), targets.end());
  if (targets.empty()) return;
  start_race(kForProbe, std::move(targets), now_ms_ + kProbeMs);
  for (Race& race = races_.at(kForProbe); race.launched < race.targets.size();) launch(kForProbe);
}

// ---- races --------------------------------------------------------------------------------------

void Engine::start_race(Purpose purpose, std::vector<Target> targets, int64_t give_up_ms) {
  Race& race = races_[purpose];
  race.targets = std::move(targets);
  race.give_up_ms = give_up_ms;
  launch(purpose);
}

void Engine::launch(Purpose purpose) {
  Race& race = races_.at(purpose);
  const Target& target = race.targets[race.launched++];
  race.next_launch_ms = now_ms_ + kStaggerMs + more_patience_ms();
  if (const ConnectionId spare = spares_.ready_to(address_of(target));
      spare != 0 && purpose < kFirstCall && race.running.count(spare) == 0) {
    race.running[spare] = target;
    effects_.push_back(Greet{spare});
    return;
  }
  race.running[++last_connection_] = target;
  effects_.push_back(Dial{last_connection_, address_of(target)});
}

std::optional<Engine::Purpose> Engine::race_of(ConnectionId id) const {
  for (const auto& [purpose, race] : races_)
    if (race.running.count(id) != 0) return purpose;
  return std::nullopt;
}

void Engine::race_answered(Purpose purpose, ConnectionId id, const ReplyHeader& reply) {
  Race& race = races_.at(purpose);
  const Target target = race.running.at(id);
  if (purpose == kForProbe) {
    // The same term is the same primary at another address: better only than a silent connection.
    const bool same = reply.term == link_.term && link_.silent_ms < kBusy.silence;
    if (reply.status != 0 || reply.term < link_.term || same) {
      release(id);
      return racer_failed(purpose, id, ENOTCONN);
    }
    Outcome outcome;
    outcome.from = link_.target;
    outcome.has_hint = true;
    outcome.hint = target;
    return lose_link(outcome, xce_errname(ETIMEDOUT));
  }
  race.running.erase(id);
  if (purpose != kForLink) {
    end_race(purpose);
    calls_.at(purpose).visited = target;
    calls_.at(purpose).visit_until_ms = now_ms_ + kVisitMs;
    visits_[id] = purpose;
    return send(purpose, id);
  }
  const Outcome outcome = outcome_of(reply, Outcome::Kind::kHelloReply, target);
  const auto names = [&](const auto& racer) { return racer.second == outcome.hint; };
  if (outcome.has_hint && absl::c_any_of(race.running, names)) {
    // The primary is being connected to: to begin anew would make it and us slower when they are
    // slow already. The standby is asked again, since it may be elected meanwhile.
    release(id);
    note_attempt(target, xce_errname(reply.status));
    race.targets.push_back(target);
    return;
  }
  if (waiting_.empty()) {
    release(id);
    return end_race(purpose);
  }
  for (const auto& [loser, silent] : race.running) {
    note_attempt(silent, "no answer");
    note_failed(&failover_, silent);
  }
  end_race(purpose);
  if (target.candidate >= 0) rejected_ &= ~(1u << target.candidate);
  hello_answered(id, target, reply);
}

void Engine::racer_failed(Purpose purpose, ConnectionId id, int error) {
  Race& race = races_.at(purpose);
  const Target target = race.running.at(id);
  race.running.erase(id);
  if (purpose != kForProbe) note_attempt(target, xce_errname(error));
  if (purpose == kForLink) {
    note_failed(&failover_, target);
    if (full_ && full_->target == target) full_.reset();
    if (target.candidate >= 0) {
      const uint32_t bit = 1u << target.candidate;
      rejected_ = error == EKEYREJECTED ? rejected_ | bit : rejected_ & ~bit;
    }
  }
  if (!race.running.empty()) return;
  const Target first = race.targets.front();
  races_.erase(purpose);
  race_failed(purpose, first);
}

// Nobody has answered hello.
void Engine::race_failed(Purpose purpose, const Target& first) {
  if (purpose == kForProbe) {
    link_.next_probe_ms = now_ms_ + kProbePauseMs + more_patience_ms();
  } else if (purpose != kForLink) {
    visit_next(purpose);
  } else if (rejected_ == (uint64_t{1} << config_.candidates) - 1) {
    // With every controller it is the same: asking again would not help.
    ReplyHeader refusal;
    refusal.message = code::kCertificatesNotAccepted(rejection_);
    while (!waiting_.empty()) end(*waiting_.begin(), -E_XCE_AUTH, &refusal);
  } else {
    Outcome outcome;
    outcome.from = first;
    decide_for_all(outcome);
  }
}

void Engine::end_race(Purpose purpose) {
  const auto race = races_.find(purpose);
  if (race == races_.end()) return;
  for (const auto& [id, target] : race->second.running) release(id);
  races_.erase(race);
}

// ---- operations that any controller answers -----------------------------------------------------

// Without a primary the first candidate that answers hello is asked, whatever it says it is. Such a
// visit has a connection of its own: it changes nothing that other calls share, runs no hook and
// raises no generation.
void Engine::visit_next(CallId id) {
  Call& call = calls_.at(id);
  if (call.to_visit.empty() || now_ms_ >= call.state.deadline_ms) return end_unserved(id);
  start_race(id, call.to_visit, std::min(now_ms_ + kConnectMs, call.state.deadline_ms));
  call.to_visit.erase(call.to_visit.begin());
}

void Engine::visit_failed(ConnectionId connection, const std::string& why) {
  const CallId id = visits_.at(connection);
  visits_.erase(connection);
  effects_.push_back(HangUp{connection});
  note_attempt(calls_.at(id).visited, why);
  visit_next(id);
}

// ---- where controllers are ----------------------------------------------------------------------

Address Engine::address_of(const Target& target) const {
  if (target.candidate >= 0) return candidates_[static_cast<size_t>(target.candidate)];
  return {target.host, target.port};
}

Target Engine::target_of(const Address& address) const {
  const auto found = std::find(candidates_.begin(), candidates_.end(), address);
  if (found == candidates_.end()) return {-1, address.host, address.port};
  return {static_cast<int>(found - candidates_.begin()), "", 0};
}

void Engine::learn(const std::vector<Address>& members) {
  if (members.empty()) return;
  learned_.clear();
  for (const Address& member : members)
    if (target_of(member).candidate < 0 && learned_.size() < kMaxLearned)
      learned_.push_back(member);
}

}  // namespace xce::client
