#include "scheduler/policy/hosts/host_profile.h"

#include <algorithm>

#include "absl/container/inlined_vector.h"
#include "scheduler/policy/hosts/unreserved_cpus.h"

namespace xce::sched {
namespace {

// Several repeating reservations may leave no common gap, so a search needs an end.
constexpr int64_t kHorizonMs = int64_t{35} * 86'400'000;

int64_t planned_end(const Hold& hold, int64_t now_ms) {
  return hold.ends_ms == 0 ? kNever : std::max(hold.ends_ms, now_ms + 1);
}

// Walks back in time from the end of the host's last job. Calls each(time, free, idle) for every
// time at which jobs end, and at last for now, until it returns false.
template <typename Each>
void walk_back(const HostSlot& host, int64_t now_ms, Each each) {
  absl::InlinedVector<std::pair<int64_t, const Hold*>, 16> ends;
  for (const auto& [job, hold] : host.holds) ends.emplace_back(planned_end(hold, now_ms), &hold);
  std::sort(ends.rbegin(), ends.rend());
  Amounts free = host.total;
  int64_t last_ms = kNever;
  for (size_t i = 0; i < ends.size(); ++i) {
    const auto [end_ms, hold] = ends[i];
    if (end_ms != last_ms && !each(end_ms, free, i == 0)) return;
    last_ms = end_ms;
    free.take(hold->alloc);
    if (hold->exclusive) free.cpus = 0;
  }
  each(now_ms, free, ends.empty());
}

bool has_reserved_cpus(const HostSlot& host) {
  return std::any_of(host.kept.begin(), host.kept.end(),
                     [](const auto& kept) { return kept->record.cpus != 0; });
}

}  // namespace

bool has_gap(absl::Span<const HostNeed> hosts, int64_t now_ms, int64_t duration_ms) {
  const auto is_reserved = [](const HostNeed& each) { return !each.host->kept.empty(); };
  if (std::none_of(hosts.begin(), hosts.end(), is_reserved)) return true;
  int64_t from_ms = now_ms;
  for (const auto& [host, need] : hosts) from_ms = std::max(from_ms, soonest_on(*host, need, now_ms));
  int64_t time_ms = from_ms;
  for (int64_t tried_ms = kNever; time_ms != tried_ms && time_ms - from_ms <= kHorizonMs;) {
    tried_ms = time_ms;
    for (const auto& [host, need] : hosts) {
      const HostReservation* const kept =
          host->excluder_if_idle(need, time_ms, later(time_ms, duration_ms));
      if (kept == nullptr) continue;
      if (kept->times.repeats() && duration_ms > kept->times.longest_gap_ms()) return false;
      time_ms = kept->times.next(time_ms).end_ms;
      if (!kept->times.repeats()) from_ms = time_ms;
    }
  }
  return time_ms - from_ms <= kHorizonMs;
}

int64_t unreserved_ms(const HostSlot& host, const Need& need, int64_t now_ms, int64_t duration_ms) {
  constexpr int kMostOccurrences = 64;  // repeating reservations may leave no gap
  int64_t time_ms = now_ms;
  for (int i = 0; i < kMostOccurrences && !host.kept.empty(); ++i) {
    const HostReservation* const kept =
        host.excluder_if_idle(need, time_ms, later(time_ms, duration_ms));
    if (kept == nullptr) break;
    time_ms = kept->times.next(time_ms).end_ms;
  }
  return time_ms;
}

int64_t earliest_on(const HostSlot& host, const Need& need, int64_t now_ms, int64_t duration_ms) {
  if (!host.kept.empty()) return HostProfile(host, now_ms).earliest(need, now_ms, duration_ms);
  if (host.fits_now(need)) return now_ms;
  if (host.holds.size() == 1) {  // a frequent case, which needs no copy of the amounts
    return host.could_fit(need) ? planned_end(host.holds.begin()->second, now_ms) : kNever;
  }
  int64_t earliest_ms = kNever;
  walk_back(host, now_ms, [&](int64_t time_ms, const Amounts& free, bool idle) {
    if (!has_room(need, free, host.total, idle)) return false;
    earliest_ms = time_ms;
    return true;
  });
  return earliest_ms;
}

int64_t soonest_on(const HostSlot& host, const Need& need, int64_t now_ms) {
  HostSlot timed = host;
  for (const auto& [id, hold] : host.holds)
    if (hold.ends_ms == 0) timed.holds.erase(id);
  int64_t soonest_ms = now_ms;
  walk_back(timed, now_ms, [&](int64_t time_ms, const Amounts& free, bool idle) {
    if (!has_room(need, free, host.total, idle)) return false;
    soonest_ms = time_ms;
    return true;
  });
  if (!has_reserved_cpus(host)) return soonest_ms;
  const int64_t beside_ms = HostProfile(timed, now_ms).earliest(need, soonest_ms, 1);
  return beside_ms == kNever ? soonest_ms : beside_ms;
}

HostProfile::HostProfile(const HostSlot& host, int64_t now_ms) : host_(&host) {
  steps_.reserve(host.holds.size() + 1);
  walk_back(host, now_ms, [this](int64_t time_ms, const Amounts& free, bool idle) {
    steps_.push_back(Step{time_ms, free, idle});
    return true;
  });
  std::reverse(steps_.begin(), steps_.end());
}

bool HostProfile::fits(const Step& step, const Need& need, size_t card) const {
  return has_room(need, step.free, host_->total, step.idle) &&
         (card == kNoCard || step.free.fits(need, card));
}

uint32_t HostProfile::tasks_at(const Demand& asks, int64_t from_ms, int64_t duration_ms) const {
  const int64_t gone_ms = later(from_ms, held_ms(asks.need, duration_ms));
  uint32_t tasks = UINT32_MAX;
  for (size_t i = index_at(from_ms); i < steps_.size() && tasks > 0; ++i) {
    if (steps_[i].from_ms >= gone_ms) break;
    tasks = std::min(tasks, asks.tasks_in(steps_[i].free, host_->total, steps_[i].idle));
  }
  if (tasks > 0 && host_->total.fraction_ppm_for(asks.need) != 0) {  // it stays on one card
    tasks = largest(tasks, [&](uint32_t number) {
      return earliest_free(asks.of(number), from_ms, duration_ms) == from_ms;
    });
  }
  if (host_->kept.empty()) return tasks;
  return largest(tasks, [&](uint32_t number) {
    return excluder(asks.of(number), from_ms, duration_ms) == nullptr;
  });
}

const HostReservation* HostProfile::excluder(const Need& need, int64_t from_ms,
                                             int64_t duration_ms) const {
  const int64_t until_ms = later(from_ms, duration_ms);
  if (const HostReservation* const kept = host_->excludes(need, from_ms, until_ms)) return kept;
  const int64_t gone_ms = later(from_ms, held_ms(need, duration_ms));
  for (const PlannedCpus& other : planned_) {
    if (other.until_ms <= from_ms || gone_ms <= other.from_ms) continue;
    const int64_t time_ms = std::max(from_ms, other.from_ms);
    // Both jobs must still get their CPUs.
    for (UnreservedCpus left : {UnreservedCpus(*host_, need.owner, time_ms, until_ms),
                                UnreservedCpus(*host_, other.owner, time_ms, other.until_ms)}) {
      for (const auto& [id, hold] : host_->holds) {
        if (hold.ends_ms == 0 || hold.ends_ms > time_ms) left.take(hold.owner, hold.alloc.cpus);
      }
      for (const PlannedCpus& each : planned_) {
        if (each.from_ms <= time_ms && time_ms < each.until_ms) left.take(each.owner, each.cpus);
      }
      if (const HostReservation* const kept = left.excluder(need.owner, need.cpus)) return kept;
    }
  }
  return nullptr;
}

size_t HostProfile::index_at(int64_t time_ms) const {
  auto after = std::upper_bound(steps_.begin(), steps_.end(), time_ms,
                                [](int64_t t, const Step& s) { return t < s.from_ms; });
  return after == steps_.begin() ? 0 : static_cast<size_t>(after - steps_.begin()) - 1;
}

int64_t HostProfile::earliest(const Need& need, int64_t from_ms, int64_t duration_ms) const {
  while (true) {
    const int64_t start_ms = earliest_free(need, from_ms, duration_ms);
    if (start_ms == kNever || host_->kept.empty()) return start_ms;
    const HostReservation* kept = excluder(need, start_ms, duration_ms);
    if (kept == nullptr) return start_ms;
    if (kept->times.repeats()) {
      const bool too_long = kept->record.cpus == 0 && duration_ms > kept->times.longest_gap_ms();
      if (too_long || start_ms - steps_.front().from_ms > kHorizonMs) return kNever;
    }
    from_ms = kept->times.next(start_ms).end_ms;  // after start_ms, as it overlaps
    // The end of a job can free CPUs beside the reserved ones.
    if (const size_t next = index_at(start_ms) + 1; kept->record.cpus != 0 && next < steps_.size())
      from_ms = std::min(from_ms, steps_[next].from_ms);
  }
}

int64_t HostProfile::earliest_free(const Need& need, int64_t from_ms, int64_t duration_ms) const {
  size_t i = index_at(from_ms);
  while (i < steps_.size()) {
    if (!fits(steps_[i], need)) {
      ++i;
      continue;
    }
    const int64_t start_ms = std::max(from_ms, steps_[i].from_ms);
    const int64_t until_ms = later(start_ms, held_ms(need, duration_ms));
    const size_t card = need.gres.empty() ? kNoCard : steps_[i].free.card_for(need);
    size_t j = i + 1;
    while (j < steps_.size() && steps_[j].from_ms < until_ms && fits(steps_[j], need, card)) ++j;
    if (j == steps_.size() || steps_[j].from_ms >= until_ms) return start_ms;
    i = j;
  }
  return kNever;
}

// Makes a step begin at that time, and returns its place.
size_t HostProfile::split(int64_t time_ms) {
  const size_t i = index_at(time_ms);
  if (steps_[i].from_ms >= time_ms) return i;
  Step step = steps_[i];
  step.from_ms = time_ms;
  step.is_planned_start = false;
  steps_.insert(steps_.begin() + static_cast<int64_t>(i) + 1, std::move(step));
  return i + 1;
}

void HostProfile::reserve(const Need& need, int64_t from_ms, int64_t until_ms) {
  const size_t first = split(from_ms);
  steps_[first].is_planned_start = true;
  if (has_reserved_cpus(*host_)) planned_.push_back({need.owner, need.cpus, from_ms, until_ms});
  const size_t end = until_ms == kNever ? steps_.size() : split(until_ms);
  const size_t card = steps_[first].free.card_for(need);
  for (size_t i = first; i < end; ++i) {
    steps_[i].free.take(need, card);
    if (need.exclusive) steps_[i].free.cpus = 0;
    steps_[i].idle = false;
  }
}

}  // namespace xce::sched
