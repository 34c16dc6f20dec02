#include "scheduler/policy/placement/timeline.h"

#include <algorithm>
#include <string>
#include <utility>

#include "scheduler/policy/placement/start_times.h"

namespace xce::sched {
namespace {

// A promise needs the very first time: one that depends on which times are tried could move further
// off in every round.
Timeline::Slot first_among(const Stretch& times,
                           const std::function<Timeline::Slot(int64_t)>& hosts_at) {
  Timeline::Slot slot = hosts_at(times.front());  // which mostly has room
  if (slot.starts_ms != kNever || times.size() == 1) return slot;
  slot = hosts_at(times.back());
  for (size_t low = 1, high = times.size() - 1; slot.starts_ms != kNever && low < high;) {
    const size_t middle = low + (high - low) / 2;
    Timeline::Slot earlier = hosts_at(times[middle]);
    if (earlier.starts_ms == kNever) {
      low = middle + 1;
    } else {
      slot = std::move(earlier);
      high = middle;
    }
  }
  return slot;
}

}  // namespace

HostProfile Future::profile_of(const HostSlot& host) const {
  const auto found = claimed.find(&host);
  return found == claimed.end() ? HostProfile(host, now_ms) : found->second;
}

Timeline::Timeline(const Future& future, const Where& among)
    : now_ms_(future.now_ms),
      places_(future.pool.numbers()),
      licenses_(future.profile_of(future.pool.licenses())) {
  for (const auto& [name, host] : future.pool.hosts()) {
    if (!host.usable() || !among.allows(host)) continue;
    places_[host.number] = static_cast<uint32_t>(profiles_.size());
    profiles_.push_back(future.profile_of(host));
  }
}

template <typename MakeOffer>
Supply Timeline::supply(int64_t time_ms, MakeOffer offer) const {
  const auto offers = [this, offer](const Demand& asks, const Where& where, size_t /*best*/) {
    std::vector<Offer> all;
    for (const HostProfile& profile : profiles_) {
      if (!where.allows(profile.host())) continue;
      const Offer one = offer(profile, asks);
      if (one.tasks > 0) all.push_back(one);
    }
    return all;
  };
  return {offers, time_ms};
}

Timeline::Slot Timeline::find(const Demand& asks, const Where& where, int64_t duration_ms,
                              int64_t from_ms) const {
  from_ms = std::max(from_ms, now_ms_);
  while (true) {
    Slot slot = find_hosts(asks, where, duration_ms, from_ms);
    if (slot.starts_ms == kNever || asks.licenses() == nullptr) return slot;
    from_ms = licenses_.earliest(*asks.licenses(), slot.starts_ms, held_ms(asks.need, duration_ms));
    if (from_ms == slot.starts_ms) return slot;
    if (from_ms == kNever) return {};
  }
}

Timeline::Slot Timeline::find_hosts(const Demand& asks, const Where& where, int64_t duration_ms,
                                    int64_t from_ms) const {
  if (asks.shape() == nullptr) return earliest_equal(asks, where, duration_ms, from_ms);
  const auto hosts_at = [&](int64_t time_ms) {
    const auto offer = [&](const HostProfile& profile, const Demand& part) {
      const Amounts& free = profile.free_at(time_ms);
      return Offer{&profile.host(), profile.tasks_at(part, time_ms, duration_ms), free.cpus, 0,
                   &free};
    };
    Selection found = select_hosts(asks, where, supply(time_ms, offer));
    if (found.hosts.empty() ||
        (where.allowance() != nullptr && !where.allowance()->covers(found.hosts)))
      return Slot();
    return Slot{std::move(found), time_ms};
  };
  if (from_ms != now_ms_) {  // a search that continues often has room at once
    if (Slot slot = hosts_at(from_ms); slot.starts_ms != kNever) return slot;
  }
  for (const Stretch& times : start_times(profiles_, asks, where, duration_ms, from_ms)) {
    if (Slot slot = first_among(times, hosts_at); slot.starts_ms != kNever) return slot;
  }
  return {};
}

// A host's cost is its delay. Hosts that have room early may lose it again before the last one has
// room, so the search repeats from that time until no host has a delay.
Timeline::Slot Timeline::earliest_equal(const Demand& asks, const Where& where, int64_t duration_ms,
                                        int64_t from_ms) const {
  const auto offer = [&](const HostProfile& profile, const Demand& part) -> Offer {
    const int64_t time_ms = profile.earliest(part.need, from_ms, duration_ms);
    if (time_ms == kNever) return {};
    const Amounts& free = profile.free_at(time_ms);
    return {&profile.host(), part.need.tasks, free.cpus, time_ms - from_ms, &free};
  };
  while (true) {
    Selection first = select_hosts(asks, where, supply(from_ms, offer));
    const int64_t relaxed_ms = asks.racks.max_racks_until_ms;
    if (from_ms < relaxed_ms && (first.hosts.empty() || from_ms + first.cost > relaxed_ms)) {
      from_ms = relaxed_ms;
      continue;
    }
    if (first.hosts.empty()) return {};
    from_ms += first.cost;
    if (first.cost == 0 || (asks.nodes == 1 && first.vacated.empty()))
      return {std::move(first), from_ms};
  }
}

void Timeline::reserve(const Slot& slot, const Demand& asks, int64_t duration_ms) {
  const int64_t until_ms = later(slot.starts_ms, held_ms(asks.need, duration_ms));
  for (const auto& [host, need] : needs_on(slot, asks))
    profile_of(*host).reserve(need, slot.starts_ms, until_ms);
  if (asks.licenses() != nullptr) licenses_.reserve(*asks.licenses(), slot.starts_ms, until_ms);
}

Timeline::Slot Timeline::hosts_to_drain(const Demand& asks, const Where& where,
                                        int64_t duration_ms) const {
  // Nobody knows when others give their licenses back.
  if (asks.licenses() != nullptr && !licenses_.host().fits_now(*asks.licenses())) return {};
  const auto offer = [&](const HostProfile& profile, const Demand& part) {
    const HostSlot& host = profile.host();
    uint32_t tasks = part.tasks_in(host.total, host.total, true);
    if (!host.kept.empty()) {
      tasks = largest(tasks, [&](uint32_t count) {
        return has_gap(host, part.of(count), now_ms_, duration_ms);
      });
    }
    const int64_t reserved_ms = unreserved_ms(host, part.need, now_ms_, duration_ms) - now_ms_;
    return Offer{&host, tasks, 0,
                 int64_t{UINT32_MAX} - host.free.cpus + (reserved_ms != 0 ? UINT32_MAX + reserved_ms : 0)};
  };
  Supply most_free = supply(now_ms_, offer);
  most_free.all_idle = true;
  most_free.most_hosts = 1;
  const Selection found = select_hosts(asks, where, most_free);
  const std::vector<HostNeed> needs = needs_on(found, asks);
  if (needs.empty() || !has_gap(needs, now_ms_, duration_ms)) return {};  // it can never run
  int64_t from_ms = unreserved_ms(found, asks, now_ms_, duration_ms);
  for (const auto& [host, need] : needs) {
    from_ms = std::max(from_ms, soonest_on(*host, need, now_ms_));
  }
  return {found, from_ms};
}

void Timeline::drain(const Slot& slot, const Demand& asks) {
  for (const HostSlot* const host : slot.all_hosts())
    profile_of(*host).reserve(asks.vacancy(), slot.starts_ms, kNever);
}

}  // namespace xce::sched
