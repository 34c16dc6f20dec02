#include "scheduler/policy/preempt/preempt.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "scheduler/policy/placement/cards_per_host.h"
#include "scheduler/policy/preempt/victim_search.h"

namespace xce::sched {
namespace {

// After that, a job's search tries no further combinations or times. It does not depend on the work
// for other jobs, which would otherwise change the result.
constexpr size_t kMostOffersPerJob = 8'000;

// The first occurrences of the reservations that exclude the job from some of its hosts.
std::vector<Occurrence> reserved_times(const HostPool& pool, const ClassKey& key,
                                       const Where& where, int64_t now_ms) {
  constexpr int kMostOccurrences = 16;  // of each
  std::set<const HostReservation*> known;
  std::vector<Occurrence> all;
  for (const auto& [name, host] : pool.hosts()) {
    if (host.kept.empty() || !host.usable() || !(key.racks.exclusive || where.allows(host))) {
      continue;
    }
    for (const auto& kept : host.kept) {
      if (host.admits(*kept, key.need.owner) || !known.insert(kept.get()).second) continue;
      int64_t time_ms = now_ms;
      for (int i = 0; i < kMostOccurrences && !kept->times.is_over(time_ms); ++i) {
        time_ms = all.emplace_back(kept->times.next(time_ms)).end_ms;
      }
    }
  }
  return all;
}

}  // namespace

int64_t vacated_ms(const SiteRules& rules, const Proposal& way) {
  int64_t time_ms = way.time_ms;
  for (const JobRecord* const victim : way.victims) {
    time_ms = std::max(time_ms, way.time_ms + time_to_leave_ms(rules, victim->key));
  }
  for (const HostSlot* const host : way.hosts.all_hosts()) {
    for (const auto& [id, hold] : host->holds)
      if (hold.job != nullptr && !hold.job->in_epilog && is_leaving(*hold.job))
        time_ms = std::max(time_ms, hold.ends_ms);
  }
  return time_ms;
}

FreedRoom RoomMaker::freed_by(const Candidate& job, const Proposal& way) const {
  return {schedule_.claims(), job.id, way.time_ms, later(way.start_ms, view_.duration_ms(*job.key)),
          way.victims};
}

bool RoomMaker::holds(const Candidate& job, const Where& where, const Proposal& way,
                      Purpose purpose) {
  const FreedRoom freed = freed_by(job, way);
  const auto select = [&](const Where& allowed, const RoomPermits& permits) {
    const auto has_room = [&](const HostSlot& host, const Need& need) {
      return freed.on(host).fits(need) && permits(host, need, way.victims);
    };
    return is_permitted(*job.key, way.hosts, allowed, has_room) ? way.hosts : Selection();
  };
  const Source source{select, way.time_ms, way.start_ms, Source::kNone,
                      purpose == Purpose::kPromise};
  return !schedule_.fit(job, where, source).refusal &&
         are_freed_cards_covered(view_, *job.key, way.hosts.hosts, freed,
                                 schedule_.limit_use().beside(job, way.time_ms));
}

size_t RoomMaker::offers_left() const {
  return kMostOffersPerJob - std::min(kMostOffersPerJob, offers_ - offers_of_others_);
}

std::optional<Proposal> RoomMaker::confirm(const Candidate& job, const Where& where,
                                             Proposal way) {
  way.start_ms = std::max(way.start_ms, vacated_ms(view_.rules(), way));
  if (std::optional<Proposal> confirmed = with_cards(job, where, way)) return confirmed;
  // The victims of a later preemptor may leave these hosts after the job's own.
  const int64_t due_ms = std::max(now_ms_, job.room_due_ms);
  if (job.room_due_ms == 0 || due_ms >= way.start_ms) return std::nullopt;
  way.start_ms = due_ms;
  return with_cards(job, where, std::move(way));
}

std::optional<Proposal> RoomMaker::with_cards(const Candidate& job, const Where& where,
                                              Proposal way) {
  // The cards may not have been chosen yet, or may no longer do.
  const ClassKey& key = *job.key;
  choose_freed_cards(view_, key, freed_by(job, way), &way.hosts.hosts);
  if (holds(job, where, way)) return way;
  for (const GpuChoice* const choice : where.gpu_choices(key)) {
    bool suits = true;
    for (Share& share : way.hosts.hosts) {
      share.gpu_choice = choice;
      suits = suits && choice->suits(gpus_in(key.of(share.tasks).gres));
    }
    if (suits && holds(job, where, way)) return way;
  }
  way.hosts = with_cards_per_host(job, where, way);
  if (way.hosts.hosts.empty() || !holds(job, where, way)) return std::nullopt;
  return way;
}

Selection RoomMaker::with_cards_per_host(const Candidate& job, const Where& where,
                                         const Proposal& way) const {
  const ClassKey& key = *job.key;
  if (where.allowance() == nullptr || !where.has_gpu_choices(key)) return {};
  const FreedRoom freed = freed_by(job, way);
  std::map<const HostSlot*, uint32_t> tasks_on;
  for (const HostSlot* const host : way.hosts.vacated) tasks_on[host] = 0;
  for (const Share& share : way.hosts.hosts) tasks_on[share.host] = share.tasks;
  const auto offer = [&](const HostSlot& host, const Demand& asks) -> Offer {
    const auto own = tasks_on.find(&host);
    if (own == tasks_on.end()) return {};
    const uint32_t tasks = asks.shape() != nullptr ? own->second : asks.need.tasks;
    return tasks != 0 && freed.on(host).fits(asks.of(tasks)) ? Offer{&host, tasks} : Offer();
  };
  return select_cards_per_host(key, where.with_allowance(nullptr),
                               each_host(view_.hosts(), way.time_ms, offer), *where.allowance());
}

std::optional<Proposal> RoomMaker::attempt(const Candidate& job, const Where& where,
                                           int64_t time_ms, Purpose purpose, Obstacles* obstacles) {
  // The cheapest victims may leave too late, and others in time.
  obstacles->too_long_ms = kNever;
  while (true) {
    const int64_t too_long_ms = obstacles->too_long_ms;
    std::optional<Proposal> way = attempt_with(job, where, time_ms, purpose, obstacles);
    if (way || obstacles->too_long_ms >= too_long_ms || offers_left() == 0) return way;
  }
}

std::optional<Proposal> RoomMaker::attempt_with(const Candidate& job, const Where& where,
                                                int64_t time_ms, Purpose purpose,
                                                Obstacles* obstacles) {
  Proposal way{{}, {}, time_ms, time_ms};
  const int64_t too_long_ms = obstacles->too_long_ms;
  const auto search = [&](const Where& allowed, const RoomPermits& permits) {
    const auto noting = [&](const HostSlot& host, const Need& need,
                            const std::vector<const JobRecord*>& victims) {
      const bool may = permits(host, need, victims);
      obstacles->has_refused_host = obstacles->has_refused_host || !may;
      return may;
    };
    const UseOfHolder used = schedule_.limit_use().beside(job, time_ms);
    VictimSearch victims({view_, rights_, guarantees_, schedule_.claims(), used}, job, time_ms,
                         later(way.start_ms, view_.duration_ms(*job.key)), offers_left(),
                         too_long_ms);
    std::optional<Victims> found = victims.run(allowed, noting);
    offers_ += victims.offers();
    obstacles->has_refused_host = obstacles->has_refused_host || victims.has_met_reserved_cpus();
    obstacles->protected_until_ms.merge(victims.take_protected_until_ms());
    if (!found) return Selection();
    way.victims = std::move(found->jobs);
    return std::move(found->hosts);
  };
  // The job starts only after the grace periods of its victims, which are not known beforehand.
  constexpr int kMostSearches = 3;
  for (int i = 0; i < kMostSearches; ++i) {
    Fit fit = schedule_.fit(
        job, where, {search, time_ms, way.start_ms, Source::kNone, purpose == Purpose::kPromise});
    obstacles->refusal = fit.refusal.rule;
    if (fit.refusal) break;
    way.hosts = std::move(fit.selection);
    const int64_t assumed_ms = std::exchange(way.start_ms, vacated_ms(view_.rules(), way));
    if (way.start_ms <= assumed_ms || holds(job, where, way, purpose)) return way;
    int64_t longest_ms = 0;
    for (const JobRecord* const victim : way.victims) {
      longest_ms = std::max(longest_ms, time_to_leave_ms(view_.rules(), victim->key));
    }
    if (i == 0 && longest_ms != 0) obstacles->too_long_ms = longest_ms;
    obstacles->has_refused_host = true;
  }
  return std::nullopt;
}

// The first time at which the job could preempt. Jobs that end before then also make room.
std::optional<Proposal> RoomMaker::propose_later(const Candidate& job, const Where& where,
                                                   std::set<int64_t> times_ms, Purpose purpose) {
  const int64_t last_ms = *times_ms.rbegin();
  for (const auto& [name, host] : view_.hosts().hosts())
    for (const auto& [id, hold] : host.holds)
      if (hold.ends_ms > now_ms_ && hold.ends_ms < last_ms) times_ms.insert(hold.ends_ms);
  if (*times_ms.begin() < job.not_before_ms) times_ms.insert(job.not_before_ms);
  const std::vector<int64_t> times(times_ms.lower_bound(job.not_before_ms), times_ms.end());
  // Room only grows with time until the job would reach into a reservation, so each stretch between
  // such times is searched on its own.
  std::set<size_t> stretch_ends = {times.size()};
  for (const Occurrence& reserved : reserved_times(view_.hosts(), *job.key, where, now_ms_)) {
    const int64_t latest_ms = reserved.start_ms - view_.duration_ms(*job.key);
    stretch_ends.insert(std::upper_bound(times.begin(), times.end(), latest_ms) - times.begin());
  }
  Obstacles ignored;
  std::optional<Proposal> best;
  constexpr size_t kMostStretches = 16;  // before the last one
  size_t low = 0, high = 0, stretches = 0;
  for (const size_t end : stretch_ends) {
    if (end == low) continue;
    if (end != times.size() && (offers_left() == 0 || ++stretches > kMostStretches)) continue;
    high = end - 1;
    best = attempt(job, where, times[high], purpose, &ignored);
    if (best) break;
    low = end;
  }
  while (best && low < high && offers_left() != 0) {
    const size_t middle = low + (high - low) / 2;
    if (std::optional<Proposal> earlier = attempt(job, where, times[middle], purpose, &ignored)) {
      best = std::move(earlier);
      high = middle;
    } else {
      low = middle + 1;
    }
  }
  return best;
}

std::optional<Proposal> RoomMaker::propose_before(const Candidate& job, const Where& where,
                                                    int64_t before_ms) {
  int64_t last_ms = now_ms_;
  std::set<int64_t> times_ms, unreserved;
  for (const auto& [name, host] : view_.hosts().hosts()) {
    if (!host.usable() || !(job.key->racks.exclusive || where.allows(host))) continue;
    unreserved.insert(unreserved_ms(host, job.key->need, now_ms_, view_.duration_ms(*job.key)));
    for (const auto& [id, hold] : host.holds) {
      if (hold.ends_ms < before_ms) last_ms = std::max(last_ms, hold.ends_ms);
      if (hold.job == nullptr || rights_.right_of(job, hold.job->key) == PreemptionRights::kNone)
        continue;
      const int64_t time_ms = std::max(now_ms_, preemptible_ms(view_, *hold.job));
      if (time_ms < before_ms) times_ms.insert(time_ms);
    }
  }
  if (times_ms.empty()) return std::nullopt;
  times_ms.insert(last_ms);
  for (const Occurrence& reserved : reserved_times(view_.hosts(), *job.key, where, now_ms_)) {
    if (reserved.start_ms < later(last_ms, view_.duration_ms(*job.key))) {
      unreserved.insert(reserved.end_ms);
    }
  }
  times_ms.insert(unreserved.upper_bound(now_ms_), unreserved.lower_bound(std::max(before_ms, now_ms_ + 1)));
  if (job.key->licenses() != nullptr) {
    for (const auto& [id, hold] : view_.hosts().licenses().holds) {
      if (hold.ends_ms > now_ms_ && hold.ends_ms < before_ms) times_ms.insert(hold.ends_ms);
    }
  }
  offers_of_others_ = offers_;
  return propose_later(job, where, std::move(times_ms), Purpose::kPromise);
}

Failures& RoomMaker::failures_of(const Candidate& job) {
  const ClassKey& key = *job.key;
  return failures_[{key.account, job.entitlement.account, key.qos, view_.precedence(key.queue, 0)}];
}

std::optional<Proposal> RoomMaker::propose(const Candidate& job, const Where& where,
                                             bool* held_back) {
  const ClassKey& key = *job.key;
  Failures& failures = failures_of(job);
  if (failures.covers(key)) return std::nullopt;
  offers_of_others_ = offers_;
  Obstacles obstacles;
  if (auto way = attempt(job, where, now_ms_, Purpose::kPreemption, &obstacles)) return way;
  const bool lacks_room = obstacles.refusal == Refusal::kHosts;
  *held_back = *held_back || !lacks_room;
  if (!obstacles.protected_until_ms.empty())
    return propose_later(job, where, std::move(obstacles.protected_until_ms), Purpose::kPreemption);
  // An equal job of another user may be allowed more hosts, or more of their CPUs.
  if (lacks_room && !obstacles.has_refused_host && !where.is_filtered() &&
      where.most_hosts() == 0 && where.allowance() == nullptr)
    failures.note(key, where);
  return std::nullopt;
}

}  // namespace xce::sched
