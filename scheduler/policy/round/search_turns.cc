#include "scheduler/policy/round/search_turns.h"

#include <cstddef>
#include <iterator>
#include <utility>

namespace xce::sched {

std::optional<Preemption> SearchTurns::find(const Candidate& job, const Where& where,
                                            bool* held_back) {
  const size_t spent = room_maker_.offers();
  const bool is_among_first = spent < limits_.max_offers / 2;
  const auto past = past_.jobs.find({job.id, job.key->queue});
  const bool is_known =
      past != past_.jobs.end() && past->second.version == view_.find(job.id)->version;
  const bool had_turn = is_known && past->second.is_current;
  if (!is_among_first && (had_turn || is_exhausted_)) {
    if (!is_known || past->second.room.hosts.empty()) return std::nullopt;
    std::optional<Preemption> way = recall(job, where, past->second);
    if (way || spent >= limits_.max_offers) return way;
  }
  std::optional<Preemption> way = room_maker_.propose(job, where, held_back);
  const bool took_work = room_maker_.offers() != spent;
  // Each round gives at least one further job its turn.
  if (took_work && !is_among_first && !had_turn)
    is_exhausted_ = room_maker_.offers() >= limits_.max_offers;
  if (is_real_ && (took_work || way || is_known)) remember(job, way);
  return way;
}

std::optional<Preemption> SearchTurns::recall(const Candidate& job, const Where& where,
                                              const PastSearch& past) {
  bool all = true;
  Preemption way{hosts_of(view_, *job.key, past.room, &all), {}, view_.now_ms()};
  for (const JobId id : past.victims) {
    const JobRecord* const victim = view_.find(id);
    if (victim != nullptr && victim->place == Place::kHolding && !is_leaving(*victim))
      way.victims.push_back(victim);
  }
  if (!all || (!way.victims.empty() && past.time_ms <= way.time_ms)) return std::nullopt;
  if (!way.victims.empty()) way.time_ms = past.time_ms;
  return room_maker_.confirm(job, where, std::move(way));
}

void SearchTurns::remember(const Candidate& job, const std::optional<Preemption>& way) {
  PastSearch search{view_.find(job.id)->version};
  if (way) {
    search.room = booking_of(*job.key, way->hosts);
    search.time_ms = way->time_ms;
    for (const JobRecord* const victim : way->victims) search.victims.push_back(victim->id);
  }
  past_.jobs[{job.id, job.key->queue}] = std::move(search);
}

bool SearchTurns::finish(bool has_decisions, bool is_cut_short) {
  if (!is_real_) return false;
  if (!past_.is_resumed && !is_exhausted_) {
    past_ = {};
    return false;
  }
  const bool goes_on = is_exhausted_ || is_cut_short;
  for (auto it = past_.jobs.begin(); it != past_.jobs.end();) {
    const JobRecord* const job = view_.find(it->first.first);
    const bool stays = job != nullptr && job->place == Place::kReady &&
                       (goes_on || std::exchange(it->second.is_current, false));
    it = stays ? std::next(it) : past_.jobs.erase(it);
  }
  // Decisions can open a way for a job that has had its turn.
  const bool is_outdated = past_.has_decisions || has_decisions;
  past_.is_resumed = goes_on;
  past_.has_decisions = goes_on && is_outdated;
  return goes_on || is_outdated;
}

}  // namespace xce::sched
