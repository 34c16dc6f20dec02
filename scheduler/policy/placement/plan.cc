#include "scheduler/policy/placement/plan.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

namespace xce::sched {
namespace {

// The last moments at which a job can start before the next reservations, and their ends.
std::set<int64_t> edges_of(const std::set<const HostReservation*>& reservations, int64_t from_ms,
                           int64_t held_ms) {
  constexpr size_t kMostEdges = 4;
  std::set<int64_t> times;
  for (const HostReservation* const kept : reservations) {
    const Occurrence next = kept->times.next(from_ms);
    if (next.start_ms - from_ms > held_ms) times.insert(next.start_ms - held_ms);
    if (next.end_ms > from_ms) times.insert(next.end_ms);
    while (times.size() > kMostEdges) times.erase(std::prev(times.end()));
  }
  return times;
}

}  // namespace

HostProfile Future::profile_of(const HostSlot& host) const {
  const auto found = claimed.find(&host);
  return found == claimed.end() ? HostProfile(host, now_ms) : found->second;
}

Plan::Plan(const Future& future, const Where& among)
    : now_ms_(future.now_ms),
      places_(future.pool.numbers()),
      licenses_(future.profile_of(future.pool.licenses())) {
  for (const auto& [name, host] : future.pool.hosts()) {
    if (!host.usable() || !among.allows(host)) continue;
    places_[host.number] = static_cast<uint32_t>(profiles_.size());
    const HostProfile& profile = profiles_.emplace_back(future.profile_of(host));
    grows_until_ms_ = std::min(grows_until_ms_, profile.grows_until_ms());
  }
}

template <typename MakeOffer>
Supply Plan::supply(int64_t time_ms, MakeOffer offer) const {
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

Plan::Slot Plan::find(const Demand& asks, const Where& where, int64_t duration_ms,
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

Plan::Slot Plan::find_hosts(const Demand& asks, const Where& where, int64_t duration_ms,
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
    return Slot{time_ms, std::move(found.hosts), std::move(found.vacated)};
  };
  if (Slot slot = hosts_at(from_ms); slot.starts_ms != kNever) return slot;
  std::set<int64_t> times;
  if (asks.racks.max_racks_until_ms > from_ms) times.insert(asks.racks.max_racks_until_ms);
  where.each_way(
      [&](const Where& way) { times.merge(times_to_try(asks, way, duration_ms, from_ms)); });
  // For a job that starts by this time, room only grows.
  const int64_t last_ms =
      grows_until_ms_ == kNever ? kNever : grows_until_ms_ - held_ms(asks.need, duration_ms);
  if (last_ms > from_ms) times.insert(last_ms);
  times.erase(kNever);
  for (const int64_t time_ms : times) {
    Slot slot = hosts_at(time_ms);
    if (slot.starts_ms == kNever) continue;
    return time_ms <= last_ms ? bisect(std::move(slot), from_ms, hosts_at) : slot;
  }
  return {};
}

// The first slot after from_ms, given a later one. A promise needs the very first: a time that
// depends on which times are tried could move further off in every round.
Plan::Slot Plan::bisect(Slot slot, int64_t from_ms,
                        const std::function<Slot(int64_t)>& hosts_at) const {
  std::vector<int64_t> times;
  for (const HostProfile& profile : profiles_) {
    profile.each_step([&](int64_t time_ms, uint32_t /*free_cpus*/) {
      if (from_ms < time_ms && time_ms < slot.starts_ms) times.push_back(time_ms);
    });
  }
  std::sort(times.begin(), times.end());
  times.erase(std::unique(times.begin(), times.end()), times.end());
  // The given slot often is the first, so the search begins just before it.
  for (size_t low = 0, high = times.size(); low < high;) {
    const size_t middle = high == times.size() ? high - 1 : low + (high - low) / 2;
    Slot earlier = hosts_at(times[middle]);
    if (earlier.starts_ms == kNever) {
      low = middle + 1;
    } else {
      slot = std::move(earlier);
      high = middle;
    }
  }
  return slot;
}

// For unequal shares: when there is room for equal shares on the fewest hosts that can do, or on
// two or four times as many; around reservations; and when all that runs has ended.
std::set<int64_t> Plan::times_to_try(const Demand& asks, const Where& where, int64_t duration_ms,
                                     int64_t from_ms) const {
  const Shape& shape = *asks.shape();
  uint64_t room = 0;  // on the largest host
  int64_t last_ms = from_ms;
  std::set<const HostReservation*> reservations;
  for (const HostProfile& profile : profiles_) {
    const HostSlot& host = profile.host();
    for (const auto& kept : host.kept) reservations.insert(kept.get());
    last_ms = std::max(last_ms, profile.last_change_ms());
    if (where.allows(host))
      room = std::max<uint64_t>(room, asks.tasks_in(host.total, host.total, true));
  }
  if (room == 0) return {};
  const uint64_t tasks = std::max(shape.tasks, shape.nodes);
  const uint64_t least = std::max<uint64_t>(shape.nodes, (tasks + room - 1) / room);
  std::set<int64_t> times = edges_of(reservations, from_ms, held_ms(asks.need, duration_ms));
  times.insert(last_ms);
  for (uint64_t nodes = least; nodes <= 4 * least; nodes *= 2) {
    if (nodes > std::min<uint64_t>(shape.max_nodes, profiles_.size())) break;
    const auto each = static_cast<uint32_t>((tasks + nodes - 1) / nodes);
    const Demand equal = asks.in_equal_shares(each, static_cast<uint32_t>(nodes));
    times.insert(earliest_equal(equal, where, duration_ms, from_ms).starts_ms);
  }
  return times;
}

// A host's cost is its delay. Hosts that have room early may lose it again before the last one has
// room, so the search repeats from that time until no host has a delay.
Plan::Slot Plan::earliest_equal(const Demand& asks, const Where& where, int64_t duration_ms,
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
      return {from_ms, std::move(first.hosts), std::move(first.vacated)};
  }
}

void Plan::reserve(const Slot& slot, const Demand& asks, int64_t duration_ms) {
  const int64_t until_ms = later(slot.starts_ms, held_ms(asks.need, duration_ms));
  for (const Share& share : slot.hosts)
    profile_of(*share.host).reserve(asks.of(share), slot.starts_ms, until_ms);
  for (const HostSlot* host : slot.vacated)
    profile_of(*host).reserve(asks.vacancy(), slot.starts_ms, until_ms);
  if (asks.licenses() != nullptr) licenses_.reserve(*asks.licenses(), slot.starts_ms, until_ms);
  if (slot.starts_ms != now_ms_) grows_until_ms_ = std::min(grows_until_ms_, slot.starts_ms);
}

Plan::Slot Plan::hosts_to_drain(const Demand& asks, const Where& where,
                                int64_t duration_ms) const {
  // Nobody knows when others give their licenses back.
  if (asks.licenses() != nullptr && !licenses_.host().fits_now(*asks.licenses())) return {};
  const auto offer = [&](const HostProfile& profile, const Demand& part) {
    const HostSlot& host = profile.host();
    // A job that fits no gap of a repeating reservation must not keep the host idle.
    if (host.excludes_repeatedly(part.need.owner) &&
        profile.earliest(part.need, now_ms_, duration_ms) == kNever) {
      return Offer{};
    }
    const int64_t reserved_ms = unreserved_ms(host, part.need, now_ms_, duration_ms) - now_ms_;
    return Offer{&host, part.tasks_in(host.total, host.total, true), 0,
                 int64_t{UINT32_MAX} - host.free.cpus + (reserved_ms != 0 ? UINT32_MAX + reserved_ms : 0)};
  };
  Supply most_free = supply(now_ms_, offer);
  most_free.all_idle = true;
  most_free.most_hosts = 1;
  const Selection found = select_hosts(asks, where, most_free);
  if (found.hosts.empty()) return {};  // can never run: nothing is kept for it
  const Need everything = asks.vacancy();
  int64_t from_ms = unreserved_ms(found, asks, now_ms_, duration_ms);
  for (const Share& share : found.hosts)
    from_ms = std::max(from_ms, soonest_on(*share.host, asks.of(share), now_ms_));
  for (const HostSlot* host : found.vacated) from_ms = std::max(from_ms, soonest_on(*host, everything, now_ms_));
  return {from_ms, found.hosts, found.vacated};
}

void Plan::drain(const Slot& slot, const Demand& asks) {
  const Need everything = asks.vacancy();
  for (const Share& share : slot.hosts) {
    profile_of(*share.host).reserve(everything, slot.starts_ms, kNever);
  }
  for (const HostSlot* host : slot.vacated) {
    profile_of(*host).reserve(everything, slot.starts_ms, kNever);
  }
  if (slot.starts_ms != now_ms_) grows_until_ms_ = std::min(grows_until_ms_, slot.starts_ms);
}

}  // namespace xce::sched
