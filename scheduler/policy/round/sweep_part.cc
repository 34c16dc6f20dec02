#include "scheduler/policy/round/sweep_part.h"

#include <algorithm>
#include <utility>

namespace xce::sched {

using Outcome = Sweep::Outcome;

SweepPart::SweepPart(const View& view, const RoundLimits& limits, Sweep* sweep)
    : view_(view),
      sweep_(sweep != nullptr ? *sweep : own_),
      decides_(sweep != nullptr),
      is_outdated_(sweep_.is_open && sweep_.news != view.news()),
      most_{limits.max_tries, limits.max_looks, limits.max_promise_looks, limits.max_offers} {
  // The real usage has replaced them. A steady stream of starts can keep a sweep open for ever.
  if (view.now_ms() - sweep_.charged_ms >= kChargeAtStartS * 1000) sweep_.charges.clear();
}

bool SweepPart::skips() const {
  return !sweep_.visited.empty() && !(is_in_front(kTries) && is_in_front(kLooks));
}

bool SweepPart::is_known(const Candidate& job) const {
  return sweep_.visited.find(key_of(job)) != sweep_.visited.end();
}

bool SweepPart::is_visited(const Candidate& job) const {
  const auto found = sweep_.visited.find(key_of(job));
  return found != sweep_.visited.end() && found->second != Outcome::kDeferred;
}

bool SweepPart::has_refused(const Candidate& job) const {
  return repeats(job) && sweep_.visited.find(key_of(job))->second != Outcome::kFollows;
}

bool SweepPart::was_deferred(const Candidate& job) const {
  const auto found = sweep_.visited.find(key_of(job));
  return found != sweep_.visited.end() && found->second == Outcome::kDeferred && skips();
}

bool SweepPart::begin_turn(const Candidate& job, bool is_deferred) {
  if (is_deferred ? is_visited(job) : is_known(job)) return true;
  if (!first_new_) first_new_ = key_of(job);
  const bool has_work_left = spent_[kTries] < most_[kTries] && spent_[kLooks] < most_[kLooks];
  is_paused_ = !has_work_left && first_new_ != key_of(job);
  return !is_paused_;
}

void SweepPart::end_turn(const Candidate& job, Outcome outcome, size_t looks) {
  if (decides_) turns_.emplace_back(key_of(job), outcome);
  if (is_paused_) return leave_open(job);
  if (skips() && (is_visited(job) || (outcome == Outcome::kDeferred && was_deferred(job)))) return;
  spend(kTries, 1);
  spend(kLooks, looks);
}

const KeptClaims* SweepPart::recall(const Candidate& job, Work work) const {
  static const auto* const kNothing = new KeptClaims;
  if (!is_visited(job) || is_in_front(work)) return nullptr;
  const auto kept = sweep_.kept.find(key_of(job));
  return kept == sweep_.kept.end() ? kNothing : &kept->second;
}

bool SweepPart::allows(const Candidate& job, Work work) {
  // A job that does not wait for its turn would hold up every round.
  if (spent_[work] < most_[work] || job.turn == kBeforeAll || first_new_ == key_of(job) ||
      is_known(job)) {
    return true;
  }
  (decides_ ? is_paused_ : has_left_out_work_) = true;
  return false;
}

void SweepPart::note_served(const Candidate& job, const Candidate& next) {
  if (const auto place = sweep_.places.find(key_of(next)); place != sweep_.places.end()) {
    sweep_.served.try_emplace(key_of(job), place->second);
  } else {
    served_.try_emplace(key_of(job), turns_.size());
  }
}

std::optional<int64_t> SweepPart::claimed_start_ms(const Candidate& job) const {
  const auto claim = sweep_.first_claims.find(key_of(job));
  if (!is_undisturbed() || claim == sweep_.first_claims.end()) return std::nullopt;
  return claim->second.start_ms;
}

void SweepPart::restore_cards(const Candidate& job, std::vector<Share>* hosts) const {
  const auto claim = sweep_.first_claims.find(key_of(job));
  if (!is_undisturbed() || claim == sweep_.first_claims.end()) return;
  const std::vector<Share>& first = claim->second.hosts;
  const auto is_same = [](const Share& a, const Share& b) {
    return a.host == b.host && a.tasks == b.tasks;
  };
  if (std::equal(first.begin(), first.end(), hosts->begin(), hosts->end(), is_same)) *hosts = first;
}

std::optional<bool> SweepPart::was_served_before(const Candidate& job,
                                                 const Candidate& next) const {
  const auto served = sweep_.served.find(key_of(job));
  if (!is_undisturbed() || served == sweep_.served.end()) return std::nullopt;
  const auto place = sweep_.places.find(key_of(next));
  return place == sweep_.places.end() || place->second >= served->second;
}

bool SweepPart::was_refused(const HostSlot& host, const Need& need) const {
  if (!guards_room()) return true;
  if (host.number >= sweep_.refused_room.size()) return false;
  const Sweep::FreeRoom& room = sweep_.refused_room[host.number];
  return has_room(need, room.amounts, host.total, room.is_idle);
}

bool SweepPart::was_refused(const ClassKey& key, const std::vector<Share>& hosts) const {
  if (!guards_room()) return true;
  if (key.licenses() != nullptr && !sweep_.refused_licenses.fits(*key.licenses())) return false;
  const auto used = [this](const Holder& holder, Use* /*scratch*/) -> const Use& {
    const auto refusing = sweep_.refusing_uses.find(holder);
    return refusing == sweep_.refusing_uses.end() ? view_.running().of(holder) : refusing->second;
  };
  return sweep_.refusing_uses.empty() || !limit_for(view_, key, use_on(view_, key, hosts), used);
}

bool SweepPart::has_new_room(const HostSlot& host) const {
  if (!guards_room()) return false;
  if (host.number >= sweep_.refused_room.size()) return true;
  const Amounts& refused = sweep_.refused_room[host.number].amounts;
  return host.free.cpus > refused.cpus || host.free.memory_mb > refused.memory_mb;
}

void SweepPart::note_start(const ClassKey& key, const std::vector<Share>& hosts) {
  if (!skips()) return;
  if (key.licenses() != nullptr) sweep_.refused_licenses.take(*key.licenses());
  view_.each_holder(key, [&](const Holder& holder, const Quota& /*quota*/) {
    const auto refusing = sweep_.refusing_uses.find(holder);
    if (refusing == sweep_.refusing_uses.end()) return;
    refusing->second.add(use_on(view_, key, hosts), true);
  });
  for (const Share& share : hosts) {
    if (share.host->number >= sweep_.refused_room.size()) continue;
    Sweep::FreeRoom& room = sweep_.refused_room[share.host->number];
    room.amounts.take(key.of(share));
    room.is_idle = false;
  }
}

void SweepPart::remember_turns() {
  bool has_passed = false;
  std::vector<size_t> places_before;  // by turn
  for (auto [job, outcome] : turns_) {
    places_before.push_back(sweep_.places.size());
    if (outcome != Outcome::kPassed || open_.count(job) != 0 || kept_.count(job) != 0) {
      sweep_.places.try_emplace(job, sweep_.places.size());
    }
    if (open_.count(job) != 0) continue;
    if (const auto kept = kept_.find(job); kept != kept_.end()) {
      sweep_.kept[job] = kept->second;
      if (outcome == Outcome::kPassed) outcome = Outcome::kKeeps;
    } else {
      sweep_.kept.erase(job);
    }
    sweep_.visited[job] = outcome;
    has_passed = has_passed || outcome == Outcome::kPassed;
  }
  places_before.push_back(sweep_.places.size());
  for (const auto& [job, turn] : served_) sweep_.served.try_emplace(job, places_before[turn]);
  sweep_.first_claims.merge(first_claims_);
  for (const Holder& holder : refusing_) {
    sweep_.refusing_uses.try_emplace(holder, view_.running().of(holder));
  }
  if (!has_passed || !sweep_.refused_room.empty()) return;
  sweep_.refused_licenses = view_.hosts().licenses().free;
  sweep_.refused_room.resize(view_.hosts().numbers());
  for (const auto& [name, host] : view_.hosts().hosts()) {
    if (host.usable()) sweep_.refused_room[host.number] = {host.free, host.idle()};
  }
}

bool SweepPart::restart() {
  restarts_ = sweep_.news_of_restart.value_or(view_.news()) == view_.news();
  return restarts_;
}

bool SweepPart::finish(Results results) {
  if (!decides_) return false;
  if (!is_paused_) {
    // A decision can open a way for a job that has had its turn.
    const bool needs_another = is_outdated_ || sweep_.has_decisions;
    sweep_ = {};
    if (restarts_) sweep_.news_of_restart = view_.news();
    return needs_another;
  }
  remember_turns();
  if (!std::exchange(sweep_.is_open, true)) {
    sweep_.news = view_.news();
    sweep_.backlog_ms = results.backlog_ms;
    sweep_.lowest_queue = results.lowest_queue;
  }
  sweep_.has_decisions = sweep_.has_decisions || results.has_decisions;
  sweep_.has_backfilled = sweep_.has_backfilled || results.has_backfilled;
  if (!is_outdated_) sweep_.started.insert(results.started.begin(), results.started.end());
  sweep_.has_held_back = results.has_held_back;
  if (sweep_.charges.empty()) sweep_.charged_ms = view_.now_ms();
  sweep_.charges = std::move(results.charges);
  return true;
}

}  // namespace xce::sched
