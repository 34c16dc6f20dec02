#include "scheduler/policy/pass/free_room.h"

#include <algorithm>
#include <utility>

namespace xce::sched {
namespace {

constexpr uint32_t kLongestGapS = 366 * 86'400;  // for a job without a time limit

}  // namespace

Fit FreeRoom::beside_reservations(const Candidate& job, const Where& where) {
  Schedule& schedule = state_.schedule;
  const int64_t until_ms = later(state_.now_ms, state_.view.duration_ms(*job.key));
  std::set<const HostReservation*> avoided;
  for (const HostReservation* const each : awaited_) {
    if (each->times.overlaps(state_.now_ms, until_ms) &&
        is_reservation_member(*each, job.key->need.owner)) {
      avoided.insert(each);
    }
  }
  if (avoided.empty()) return schedule.fit_now(job, where);

  const auto is_avoided = [&avoided](const HostSlot& host) {
    return std::any_of(host.kept.begin(), host.kept.end(),
                       [&](const auto& kept) { return avoided.count(kept.get()) != 0; });
  };
  std::set<uint32_t> racks;  // in which the job would block such a host
  if (job.key->racks.exclusive) {
    schedule.work() += state_.view.hosts().hosts().size();
    for (const auto& [name, host] : state_.view.hosts().hosts()) {
      if (host.usable() && is_avoided(host)) racks.insert(host.rack);
    }
  }
  Fit fit = schedule.fit_now(job, where.only([&](const HostSlot& host) {
    return !is_avoided(host) && racks.count(host.rack) == 0;
  }));
  return fit.refusal ? schedule.fit_now(job, where) : fit;
}

// A job that left the hosts that were started for it, or took those of another job, would make the
// pool stop hosts and start others.
Fit FreeRoom::on_joined_hosts(const Candidate& job, const Where& where) {
  const auto fit = [&](const Where& some) { return beside_reservations(job, some); };
  const LaterHosts& later = state_.schedule.later_hosts();
  for (const std::optional<Where>& some :
       {later.own_hosts(job.id, where), later.without_hosts_of_others(job.id, where)}) {
    if (!some) continue;
    if (Fit found = fit_on_joined_hosts(state_.view, *some, fit); !found.refusal) return found;
  }
  return fit_on_joined_hosts(state_.view, where, fit);
}

// A job with a minimum time gets the most whole minutes above that minimum that fit.
FreeRoom::Found FreeRoom::find(const Candidate& job, const Where& where) {
  Found found{on_joined_hosts(job, where)};
  const uint32_t least_s = job.key->min_time_s;
  if (!found.fit.refusal || least_s == 0) return found;
  const uint32_t limit_s = state_.view.time_limit_s(*job.key);
  const uint32_t too_long_s = limit_s != 0 ? limit_s : kLongestGapS;
  if (least_s >= too_long_s) return found;

  ClassKey key = *job.key;
  Candidate shorter = job;
  shorter.key = &key;
  const auto fit_for = [&](uint32_t minutes) {
    key.time_limit_s = least_s + 60 * minutes;
    return on_joined_hosts(shorter, where);
  };
  if (fit_for(0).refusal) return found;
  Fit fit = fit_for(largest((too_long_s - least_s - 1) / 60,
                            [&](uint32_t minutes) { return !fit_for(minutes).refusal; }));
  return fit.refusal ? found : Found{std::move(fit), state_.keep(key)};
}

}  // namespace xce::sched
