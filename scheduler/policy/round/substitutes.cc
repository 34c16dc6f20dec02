#include "scheduler/policy/round/substitutes.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <vector>

namespace xce::sched {
namespace {

// Whether the job's rules for hosts and racks still hold if the share moves to that host.
bool can_move(const Demand& asks, const Where& where, const Share& share, const HostSlot& host) {
  if (where.wants(*share.host) || (where.binds_racks(asks) && host.rack != share.host->rack)) {
    return false;
  }
  if (asks.parts() != 0) return where.of_part(share.part).allows(host);
  bool is_allowed = where.allows(host);
  where.each_way([&](const Where& way) {
    is_allowed = is_allowed && (way.allows(host) || !way.allows(*share.host));
  });
  return is_allowed;
}

bool is_preferred(const HostSlot* a, const HostSlot* b) {
  return std::tie(a->price_micros, a->extra_weight, a->free.cpus) <
         std::tie(b->price_micros, b->extra_weight, b->free.cpus);
}

}  // namespace

std::optional<Selection> with_tasks_dealt_again(const HostPool& pool, const Demand& asks,
                                                const Where& where,
                                                const std::vector<Share>& booting,
                                                const Permits& permits, size_t* looks) {
  const Shape* const shape = asks.shape();
  if (shape == nullptr || shape->wanted != 0 || shape->contiguous || where.binds_racks(asks) ||
      where.ways() > 1) {
    return std::nullopt;
  }
  uint32_t left = shape->tasks;
  for (const Share& share : booting) {
    left -= std::min(left, asks.tasks_in(share.host->total, share.host->total, /*idle=*/true));
  }
  if (left == 0) return std::nullopt;
  std::vector<Share> free;
  *looks += pool.hosts().size();
  for (const auto& entry : pool.hosts()) {
    const HostSlot& host = entry.second;
    if (!host.usable() || !where.allows(host)) continue;
    const uint32_t most = std::min(left, asks.tasks_in(host.free, host.total, host.idle()));
    const uint32_t tasks = largest(most, [&](uint32_t count) {
      return host.fits_now(asks.of(count)) && permits(host, asks.of(count));
    });
    if (tasks != 0) free.push_back({&host, tasks});
  }
  std::stable_sort(free.begin(), free.end(), [](const Share& a, const Share& b) {
    return a.tasks != b.tasks ? a.tasks > b.tasks : is_preferred(a.host, b.host);
  });
  Selection dealt;
  for (auto share = free.begin(); share != free.end() && left != 0; ++share) {
    left -= dealt.hosts.emplace_back(Share{share->host, std::min(share->tasks, left)}).tasks;
  }
  const size_t hosts = dealt.hosts.size() + booting.size();
  if (left != 0 || hosts < shape->nodes || hosts > where.most_hosts_of(*shape)) {
    return std::nullopt;
  }
  return dealt;
}

std::optional<Selection> with_free_substitutes(const HostPool& pool, const Demand& asks,
                                               const Where& where, Selection booked,
                                               std::vector<Share> booting,
                                               const Permits& is_unreserved, const Permits& permits,
                                               size_t* looks) {
  const auto has_room = [&](const HostSlot& host, const Need& need) {
    return host.fits_now(need) && is_unreserved(host, need);
  };
  std::vector<Share*> busy;
  std::set<const HostSlot*> kept;
  for (Share& share : booked.hosts) {
    if (has_room(*share.host, asks.of(share))) {
      kept.insert(share.host);
    } else {
      busy.push_back(&share);
    }
  }
  // Exclusive racks and contiguous hosts cannot be replaced one by one.
  if (asks.racks.exclusive || (asks.shape() != nullptr && asks.shape()->contiguous)) {
    return std::nullopt;
  }
  std::vector<const HostSlot*> others;
  for (const auto& [name, host] : pool.hosts()) {
    // Each share needs at least asks.need, so the search below passes over few hosts.
    if (host.usable() && kept.count(&host) == 0 && where.allows(host) && host.fits_now(asks.need)) {
      others.push_back(&host);
    }
  }
  *looks += pool.hosts().size();
  if (others.size() < busy.size()) return std::nullopt;
  std::stable_sort(others.begin(), others.end(), is_preferred);
  const auto moves = [&](Share* share) {
    const Need need = asks.of(*share);
    const auto other = std::find_if(others.begin(), others.end(), [&](const HostSlot* host) {
      ++*looks;
      return has_room(*host, need) && can_move(asks, where, *share, *host) && permits(*host, need);
    });
    if (other == others.end()) return false;
    share->host = *other;
    others.erase(other);
    return true;
  };
  for (Share* const share : busy) {
    if (moves(share)) continue;
    const Share lost = *share;
    const auto takes_over = [&](Share own) {
      if (own.part == lost.part || !own.host->could_fit(asks.of(lost)) ||
          !can_move(asks, where, lost, *own.host) || !moves(&own)) {
        return false;
      }
      *share = own;
      return true;
    };
    const auto host = std::find_if(booting.begin(), booting.end(), takes_over);
    if (host == booting.end()) return std::nullopt;
    booting.erase(host);
  }
  return booked;
}

}  // namespace xce::sched
